package dev.millrace.engine.changes;

import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** A server with a change stream, and helper methods for tests. */
final class Node implements AutoCloseable {
  static final String KEY = "changes";

  final InProcessServer server =
      InProcessServer.start("--change-stream-key", KEY, "--appendfsync", "always");

  /** An entry of the change stream. */
  record Change(String id, Map<String, String> fields) {
    String field(String name) {
      return fields.getOrDefault(name, "");
    }

    long offset() {
      return Long.parseLong(id.substring(0, id.indexOf('-')));
    }

    /** The command and its arguments. */
    List<String> command() {
      List<String> words = new ArrayList<>(List.of(field("command")));
      for (int i = 1; fields.containsKey("arg" + i); i++) {
        words.add(field("arg" + i));
      }
      return words;
    }
  }

  static void until(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(10)).atMost(Duration.ofSeconds(40)).until(condition);
  }

  String text(Object... command) {
    return server.client().text(command);
  }

  String wire(Object... command) {
    return server.client().wire(command);
  }

  String info(String field) {
    return text("INFO", "everything").replaceAll("(?s).*\n" + field + ":([^\r\n]*).*", "$1");
  }

  long offset() {
    return Long.parseLong(info("master_repl_offset"));
  }

  void awaitVisible() {
    long end = offset();
    until(() -> Long.parseLong(info("change_stream_offset")) >= end);
  }

  List<Change> read(String after, int count) {
    return changes(replyToRead(after, count));
  }

  @Nullable Object replyToRead(String after, int count) {
    awaitVisible();
    return server.client().call("XREAD", "COUNT", count, "STREAMS", KEY, after);
  }

  List<Change> readGroup(String id, int count) {
    awaitVisible();
    return changes(
        server.client().call("XREADGROUP", "GROUP", "g", "c", "COUNT", count, "STREAMS", KEY, id));
  }

  static List<Change> changes(@Nullable Object reply) {
    List<Change> changes = new ArrayList<>();
    if (reply == null) {
      return changes;
    }
    for (Object each : (List<?>) ((List<?>) ((List<?>) reply).getFirst()).get(1)) {
      List<?> entry = (List<?>) each;
      List<?> words = (List<?>) entry.get(1);
      Map<String, String> fields = new LinkedHashMap<>();
      for (int i = 0; i < words.size(); i += 2) {
        fields.put(
            StreamArguments.text((byte[]) words.get(i)),
            StreamArguments.text((byte[]) words.get(i + 1)));
      }
      changes.add(new Change(RespClient.render(entry.getFirst()), fields));
    }
    return changes;
  }

  void follow(Node master) {
    text("REPLICAOF", "127.0.0.1", master.server.port());
    catchUpWith(master);
  }

  void catchUpWith(Node master) {
    until(() ->
        info("master_link_status").equals("up")
            && info("master_replid").equals(master.info("master_replid"))
            && offset() == master.offset());
  }

  void promote() {
    text("REPLICAOF", "NO", "ONE");
  }

  void restart() {
    server.stop();
    server.restart();
  }

  /** Runs BGREWRITEAOF and waits until the new base snapshot is complete. */
  void rewrite() {
    until(() -> wire("BGREWRITEAOF").startsWith("+"));
    until(() ->
        info("aof_rewrite_in_progress").equals("0") && info("aof_rewrite_scheduled").equals("0"));
  }

  /** Deletes the AOF up to its current end. */
  void prune() {
    text("CONFIG", "SET", "aof-retention-size", 0);
    long end = offset();
    rewrite();
    until(() -> Long.parseLong(info("log_first_byte_offset")) > end);
  }

  @Override
  public void close() {
    server.close();
  }
}
