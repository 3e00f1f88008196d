package dev.millrace.engine.consensus.slots;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.simulation.ModelVoter;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Service;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The nodes of one consensus group, or a single master without voters. */
record Shard(String name, List<Service> nodes, ModelVoter voters) {
  /** The node that the voters have elected last, whether or not it is running. */
  Service leader() {
    Group group = voters.group(name);
    return nodes.stream()
        .filter(node -> group != null && addressOf(node).equals(group.leader().address()))
        .findFirst()
        .orElse(nodes.getFirst());
  }

  List<Service> followers() {
    Service leader = leader();
    return nodes.stream().filter(node -> node != leader).toList();
  }

  /** Whether all nodes are in sync, as the voters and the nodes themselves report it. */
  boolean isWhole() {
    Group group = voters.group(name);
    return nodes.stream().allMatch(node -> isInSync(node, group));
  }

  private static boolean isInSync(Service node, @Nullable Group group) {
    return node.call("INFO", "consensus") instanceof Reply.Text(String info)
        && (!info.contains("consensus_group")
            || (info.contains("consensus_in_sync:1")
                && group != null
                && group.members().containsValue(addressOf(node))));
  }

  static String addressOf(Service node) {
    return node.host.address() + ":" + Host.PORT;
  }

  @Override
  public String toString() {
    return name;
  }
}
