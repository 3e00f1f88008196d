package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.combinations.Deployment.Shard;
import java.util.Map;

/** Writes and removes keys of the types that the {@link PreviousRelease} lacks. */
final class NewTypes {
  static final String KEY_PREFIX = "new-type:";

  /** The commands that create the keys, with their arguments after the key. */
  private static final Map<String, String> COMMANDS =
      Map.of(
          "TS.ADD", "1 1",
          "CF.ADD", "item",
          "CMS.INITBYDIM", "10 2",
          "TOPK.RESERVE", "3",
          "TDIGEST.CREATE", "COMPRESSION 100");

  private NewTypes() {}

  static void write(Shard shard) {
    Server master = shard.master();
    COMMANDS.forEach((command, arguments) -> {
      String request = command + " " + key(master, command) + " " + arguments;
      master.run((Object[]) request.split(" "));
    });
  }

  /** Deletes the keys, and rewrites each AOF so that no start replays their commands. */
  static void remove(Shard shard) {
    Server master = shard.master();
    for (String command : COMMANDS.keySet()) {
      assertThat(master.run("DEL", key(master, command))).isEqualTo("1");
    }
    shard.awaitReplication();
    for (Server node : shard.nodes()) {
      node.run("BGREWRITEAOF");
      Waits.until(
          node + " has a new base",
          () ->
              assertThat(node.run("INFO", "persistence"))
                  .contains(
                      "aof_rewrite_scheduled:0",
                      "aof_rewrite_in_progress:0",
                      "aof_last_bgrewrite_status:ok"));
    }
  }

  /** Returns a key that the master does not redirect to another shard. */
  private static String key(Server master, String command) {
    return Workload.TAGS.stream()
        .map(tag -> KEY_PREFIX + command + "{" + tag + "}")
        .filter(key -> master.client().call("EXISTS", key) instanceof Long)
        .findFirst()
        .orElseThrow();
  }
}
