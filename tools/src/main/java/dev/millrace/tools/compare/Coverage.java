package dev.millrace.tools.compare;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.resp.Session;
import java.io.IOException;
import java.util.List;

/** Words for a verdict that covers two nodes, and not their whole cluster. */
final class Coverage {
  private static final int FLAGS = 2;
  private static final int MASTER = 3;
  private static final int FIRST_SLOTS = 8;

  private Coverage() {}

  /** Returns the end of the verdict's line, which is empty outside a cluster. */
  static String ofNodes(Session one, Session other) throws IOException {
    for (Session node : List.of(one, other)) {
      RespConnection server = node.connection();
      if (server.info("cluster").text("cluster_enabled").equals("1")) {
        return ofShard(
            server.request("CLUSTER", "NODES") instanceof Reply.Text nodes ? nodes.text() : "");
      }
    }
    return "";
  }

  /** Describes the shard of the node that has sent this reply to CLUSTER NODES. */
  static String ofShard(String clusterNodes) {
    List<List<String>> nodes =
        clusterNodes
            .lines()
            .map(line -> List.of(line.split(" ")))
            .filter(node -> node.size() >= FIRST_SLOTS)
            .toList();
    List<String> myself =
        nodes.stream().filter(node -> node.get(FLAGS).contains("myself")).findAny().orElse(null);
    if (myself == null) {
      return "; this covers one shard of a cluster: compare each of the others too";
    }
    int slots =
        nodes.stream()
            .filter(node -> node.equals(myself) || node.getFirst().equals(myself.get(MASTER)))
            .flatMap(node -> node.stream().skip(FIRST_SLOTS))
            .filter(range -> range.matches("\\d{1,5}(-\\d{1,5})?"))
            .mapToInt(Coverage::slotsIn)
            .sum();
    return "; this covers one shard of a cluster, with %d of %d slots%s"
        .formatted(
            slots,
            SlotHashing.SLOTS,
            slots < SlotHashing.SLOTS ? ": compare each of the others too" : "");
  }

  private static int slotsIn(String range) {
    List<String> ends = List.of(range.split("-"));
    return Integer.parseInt(ends.getLast()) - Integer.parseInt(ends.getFirst()) + 1;
  }
}
