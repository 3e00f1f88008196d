package dev.millrace.engine.cluster;

import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Link;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.wire.PacketType;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandHandler;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The DEBUG subcommands for testing the cluster bus: CLUSTERLINK KILL and
 * DROP-CLUSTER-PACKET-FILTER.
 *
 * <p>Owned by: executor thread.
 */
record Debugging(Cluster cluster) implements CommandHandler {
  @Override
  public void run(Call call) {
    if (call.argc() == 3) {
      long type = call.longArgument(2);
      cluster.dropPackets(type < 0 ? null : PacketType.of((int) type));
    } else {
      closeLinks(call);
    }
    call.reply().ok();
  }

  private void closeLinks(Call call) {
    Node node = cluster.nodes().find(call.text(4));
    if (node == null) {
      throw new CommandError("ERR Unknown node " + call.text(4));
    }
    switch (call.text(3).toLowerCase(Locale.ROOT)) {
      case "to" -> close(node.outbound());
      case "from" -> close(node.inbound());
      case "all" -> {
        close(node.outbound());
        close(node.inbound());
      }
      default -> throw new CommandError("ERR Unknown direction " + call.text(3));
    }
  }

  private void close(@Nullable Link link) {
    if (link != null) {
      cluster.lost(link);
    }
  }
}
