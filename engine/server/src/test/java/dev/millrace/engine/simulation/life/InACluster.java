package dev.millrace.engine.simulation.life;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** One shard, in a cluster with two other masters. */
public final class InACluster implements Deployment {
  private final Operator operator;
  private final List<Service> arbiters = new ArrayList<>();
  private final Map<Service, String> ids = new HashMap<>();

  public InACluster(World world) {
    operator = new Operator(world);
  }

  @Override
  public List<String> directives() {
    return List.of(
        "cluster-enabled yes",
        // Outside the data directory, so that a node keeps its identity when it loses its data.
        "cluster-config-file /etc/nodes.conf",
        "cluster-node-timeout 2000",
        "cluster-allow-replica-migration no");
  }

  @Override
  public void create(Service master) throws Exception {
    assign(master, "0 5460");
    for (String slots : List.of("5461 10921", "10922 16383")) {
      Service other =
          new Service(operator.world(), "m" + ids.size(), Mode.STANDALONE, directives());
      arbiters.add(other);
      other.start();
      assign(other, slots);
      meet(other, master);
    }
  }

  private void assign(Service master, String slots) throws Exception {
    operator.order(master, "CLUSTER ADDSLOTSRANGE " + slots);
    ids.put(master, text(master, "MYID"));
    operator.order(master, "CLUSTER SET-CONFIG-EPOCH " + ids.size());
  }

  private void meet(Service node, Service master) throws Exception {
    operator.order(node, "CLUSTER MEET " + master.host.address() + " " + Host.PORT);
  }

  @Override
  public void add(Service node, Service master) throws Exception {
    String replaced = ids.put(node, text(node, "MYID"));
    if (replaced != null) {
      operator.order(master, "CLUSTER FORGET " + replaced);
    }
    meet(node, master);
    operator.order(node, "CLUSTER REPLICATE " + ids.get(master));
  }

  @Override
  public void handOver(Service master, Service successor) throws Exception {
    operator.order(successor, "CLUSTER FAILOVER");
  }

  @Override
  public boolean agreesOn(Service master, List<Service> replicas) {
    return Stream.of(List.of(master), replicas, arbiters)
        .flatMap(List::stream)
        .allMatch(node -> knows(node, master, replicas));
  }

  private boolean knows(Service node, Service master, List<Service> replicas) {
    String table = text(node, "NODES");
    return lists(table, master, "master - .* connected 0-5460")
        && replicas.stream()
            .allMatch(replica -> lists(table, replica, "slave " + ids.get(master) + " .*"))
        && arbiters.stream().allMatch(other -> lists(table, other, "master - .*"))
        && text(node, "INFO").contains("cluster_state:ok");
  }

  private boolean lists(String table, Service node, String role) {
    return table
        .lines()
        .filter(line -> line.startsWith(ids.getOrDefault(node, "")))
        .anyMatch(line -> line.matches("\\S+ \\S+ (myself,)?" + role));
  }

  @Override
  public List<Service> arbiters() {
    return arbiters;
  }

  private static String text(Service node, String subcommand) {
    return node.call("CLUSTER", subcommand) instanceof Reply.Text(String text) ? text : "";
  }
}
