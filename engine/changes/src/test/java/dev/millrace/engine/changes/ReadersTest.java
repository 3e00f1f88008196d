package dev.millrace.engine.changes;

import static dev.millrace.engine.changes.Node.KEY;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.changes.Node.Change;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests change stream snapshots, reader positions and permissions on a single server. */
@Timeout(90)
@Tag("server")
class ReadersTest {
  private static final int NICE_FIELD = 18;

  private final Node node = new Node();

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void shouldRebuildTheDatasetFromSnapshotAndChanges() {
    node.text("SET", "text", "x".repeat(200_000), "EX", 10_000);
    node.text("SET", "number", 7);
    node.text("ZADD", "scores", 0.1, "a");
    node.text("XADD", "events", "1-1", "a", "b");
    node.text("XGROUP", "CREATE", "events", "readers", 0);
    node.text("SELECT", 3);
    node.text("HSET", "hash", "f", "v");
    node.text(
        "EVAL", "for i=1,3000 do redis.call('rpush','l',i) redis.call('sadd','s','m'..i) end", 0);
    node.prune();
    node.text("RPUSH", "l", "later");

    try (Node copy = new Node()) {
      List<String> marks = new ArrayList<>();
      for (List<Change> read = node.read("0", 3);
          !read.isEmpty();
          read = node.read(read.getLast().id(), 3)) {
        for (Change change : read) {
          copy.text("SELECT", change.field("db"));
          assertThat(copy.wire(change.command().toArray())).doesNotStartWith("-");
          marks.add(change.field("snapshot"));
        }
      }
      assertThat(marks).startsWith("true").endsWith("true", "last", "");
      assertThat(digest(copy)).isEqualTo(digest(node));
    }
  }

  private static String digest(Node of) {
    return of.text("MILLRACE", "DIGEST").replaceAll("(?s).*?(\\p{XDigit}{32,}).*", "$1");
  }

  @Test
  void resumingAPartlyReadSnapshotShouldFailAfterAServerRestart() {
    node.text("MSET", "a", 1, "b", 2);
    node.prune();
    List<Change> snapshot = node.read("0", 10);
    node.text("XGROUP", "CREATE", KEY, "g", 0);
    assertThat(node.readGroup(">", 1)).isEqualTo(node.readGroup("0", 1)).hasSize(1);

    node.restart();
    node.text("SET", "c", 3);

    assertThat(node.wire("XREAD", "STREAMS", KEY, snapshot.getFirst().id()))
        .contains("snapshot that no longer exists");
    assertThat(node.read(snapshot.getLast().id(), 10))
        .extracting(Change::command)
        .containsExactly(List.of("SET", "c", "3"));
    assertThat(node.wire("XREADGROUP", "GROUP", "g", "c", "STREAMS", KEY, ">"))
        .contains("snapshot that no longer exists");
    node.text("XGROUP", "SETID", KEY, "g", 0);
    assertThat(node.readGroup(">", 10)).isEqualTo(node.readGroup("0", 10)).hasSize(4);
  }

  @Test
  void shouldRejectEntryIdsOfAnotherDataset() {
    node.text("SET", "a", 1);
    node.text("SAVE");
    String end = restartFromRdbFile().getLast().id();
    assertThat(node.wire("XREAD", "STREAMS", KEY, end)).doesNotStartWith("-");
    assertThat(node.wire("XREAD", "STREAMS", KEY, end + "0")).contains("does not know");

    node.text("SET", "b", 1);
    node.text("SAVE");
    assertThat(restartFromRdbFile()).hasSize(3);
    assertThat(node.wire("XREAD", "STREAMS", KEY, end)).startsWith("-ERR");
  }

  /**
   * Deletes the AOF, and lets stock Redis save the RDB file again so that the file has no
   * replication ID. Then restarts the server from that file, and returns the snapshot entries of
   * its change stream.
   */
  private List<Change> restartFromRdbFile() {
    node.server.stop();
    ServerProcess.delete(node.server.logDirectory());
    try (RealRedis redis = RealRedis.startIn(node.server.directory())) {
      redis.client().text("SAVE");
    }
    node.server.restart();
    return node.read("0", 10);
  }

  @Test
  void aReaderShouldGetNoSnapshotIfTheAofStillHasEveryWrite() {
    node.text("XGROUP", "CREATE", KEY, "g", 0);
    for (int i = 0; i < 3; i++) {
      node.text("INCR", "n");
      node.rewrite();
    }
    node.restart();

    assertThat(node.readGroup(">", 10))
        .extracting(change -> change.field("command"))
        .containsExactly("INCR", "INCR", "INCR");
  }

  @Test
  void shouldNotReportAGapToAReaderThatIsCaughtUp() {
    node.text("SET", "a", 1);
    node.text("SET", "a", 2);
    List<Change> read = node.read("0", 10);
    node.prune();
    node.restart();
    node.text("SET", "a", 3);

    assertThat(node.read(read.getLast().id(), 10))
        .extracting(Change::command)
        .containsExactly(List.of("SET", "a", "3"));
    assertThat(node.wire("XREAD", "STREAMS", KEY, read.getFirst().id()))
        .startsWith("-ERR the AOF starts at");
  }

  @Test
  void infoShouldPercentEncodeTheNameOfAGroup() {
    node.text("XGROUP", "CREATE", KEY, "größe, 5%".getBytes(StandardCharsets.UTF_8), "$");

    Node.until(() -> node.text("INFO", "changes").contains("name=gr%C3%B6%C3%9Fe%2C%205%25,"));
  }

  @Test
  void shouldReportConsumerGroupLag() {
    node.text("XGROUP", "CREATE", KEY, "g", "$");
    IntStream.range(0, 3).forEach(i -> node.text("SET", "k", "x".repeat(100_000)));
    assertThat(node.readGroup(">", 1)).hasSize(1);
    assertThat(node.text("XINFO", "GROUPS", KEY)).contains("lag, 2]");
    Node.until(() -> node.info("change_stream_group0").matches(".*behind_bytes=200\\d{3}"));

    assertThat(node.readGroup(">", 2)).hasSize(2);

    assertThat(node.text("XINFO", "GROUPS", KEY)).contains("lag, 0]");
    Node.until(() -> node.info("change_stream_group0").endsWith("behind_bytes=0"));
  }

  @Test
  void shouldAcceptEntryIdsComputedByClients() {
    node.text("XGROUP", "CREATE", KEY, "g", "$");
    node.text("SET", "a", 1);
    node.text("SET", "b", 1);
    List<Change> both = node.readGroup(">", 2);
    long offset = both.getFirst().offset();
    long tag = Long.parseLong(both.getFirst().id().replaceAll(".*-", ""));

    assertThat(node.read(offset + "-0", 10)).containsExactly(both.getLast());
    assertThat(node.read(offset + "-" + (tag - 1), 10)).isEqualTo(both);
    assertThat(node.text("XRANGE", KEY, offset + "-0", offset + "-0")).contains("key, a");
    assertThat(node.text("XRANGE", KEY, offset + "-" + (tag + 1), "+"))
        .contains("key, b")
        .doesNotContain("key, a");
    assertThat(node.text("XCLAIM", KEY, "g", "d", 0, offset + "-0")).contains("key, a");
    assertThat(node.text("XACK", KEY, "g", offset + "-" + (tag ^ 4))).isEqualTo("0");
    assertThat(node.text("XACK", KEY, "g", offset + "-0")).isEqualTo("1");
  }

  @Test
  void shouldLoadConsumerGroupsFromFormat1Files() throws IOException {
    node.text("SET", "pending", 1);
    node.text("SET", "unread", 1);
    String untagged = node.read("0", 1).getFirst().offset() + "-0";
    String line = "millrace-change-stream 1 " + node.info("master_replid") + "\n";
    node.text("XADD", "model", untagged, "a", "b");
    node.text("XGROUP", "CREATE", "model", "g", 0);
    node.text("XREADGROUP", "GROUP", "g", "c", "STREAMS", "model", ">");
    node.text("XTRIM", "model", "MAXLEN", 0);
    byte[] dump = (byte[]) Objects.requireNonNull(node.server.client().call("DUMP", "model"));
    node.server.stop();
    Path file = node.server.directory().resolve("change-stream.groups");
    Files.write(file, StreamArguments.bytes(line + StreamArguments.text(dump)));

    node.server.restart();

    Change pending = node.readGroup("0", 10).getFirst();
    assertThat(pending.id()).isEqualTo(untagged);
    assertThat(pending.field("key")).isEqualTo("pending");
    assertThat(node.readGroup(">", 1).getFirst().field("key")).isEqualTo("unread");
    assertThat(node.text("XACK", KEY, "g", untagged)).isEqualTo("1");
  }

  @Test
  void shouldReturnChangesOnlyToUsersWhoMayReadAllKeys() {
    node.text("SET", "secret", "hidden");
    node.text("XGROUP", "CREATE", KEY, "g", 0);
    String id = node.readGroup(">", 1).getFirst().id();
    List<String> commands =
        List.of(
            "XREAD STREAMS changes 0",
            "XRANGE changes - +",
            "XREVRANGE changes + -",
            "XREADGROUP GROUP g c STREAMS changes 0",
            "XCLAIM changes g c 0 " + id,
            "XAUTOCLAIM changes g c 0 0");
    RespClient user = node.server.connect();
    for (String keys : List.of("%W~*", "~c*", "%W~changes", "~app:*", "~*", "~changes")) {
      node.text("ACL", "SETUSER", "u", "reset", "on", ">p", "+@all", keys);
      user.text("AUTH", "u", "p");
      for (String command : commands) {
        assertThat(user.wire((Object[]) command.split(" ")))
            .as("%s with %s", command, keys)
            .contains(keys.equals("~*") || keys.equals("~changes") ? "hidden" : "-NOPERM");
      }
    }
  }

  @Test
  void theChangeStreamShouldNotHideARedisStreamWithTheSameKey() {
    try (InProcessServer master = InProcessServer.start()) {
      master.client().call("SELECT", 4);
      master.client().call("XADD", KEY, "1-1", "order", 17);
      node.text("REPLICAOF", "127.0.0.1", master.port());
      Node.until(() -> node.info("master_link_status").equals("up"));
      node.promote();
    }
    node.text("SELECT", 4);

    assertThat(node.text("XADD", KEY, "2-1", "order", 18)).isEqualTo("2-1");
    assertThat(node.read("0", 10)).extracting(Change::id).containsExactly("1-1", "2-1");
  }

  @Test
  void aClientShouldNotHideTheChangeStreamBehindARedisStream() {
    node.text("XADD", "orders", "1-1", "order", 17);
    Object payload = Objects.requireNonNull(node.server.client().call("DUMP", "orders"));

    for (String command : List.of("RENAME", "RENAMENX", "COPY")) {
      assertThat(node.wire(command, "orders", KEY)).contains("would hide the change stream");
    }
    assertThat(node.wire("RESTORE", KEY, 0, payload)).contains("would hide the change stream");

    node.text("SET", "text", 1);
    assertThat(node.text("RENAME", "text", KEY)).isEqualTo("OK");
    assertThat(node.read("0", 10)).hasSize(3);
  }

  @Test
  void shouldRunEveryCommandOfTheManual() throws IOException {
    List<String> commands =
        Files.readAllLines(Path.of("../../docs/reference/changes.md")).stream()
            .filter(line -> line.startsWith("> "))
            .toList();
    assertThat(commands).isNotEmpty();
    String id = "";
    for (String line : commands) {
      String command = line.substring(2).replaceAll("\\d+-\\d{13}", id);
      assertThat(node.wire((Object[]) command.split(" "))).as(command).doesNotStartWith("-");
      id = node.read("0", 1).getFirst().id();
    }
  }

  @Test
  void entryIdsShouldStayValidIfTheServerCrashesInItsFirstRun() {
    try (LiveServer server =
        LiveServer.start("--change-stream-key", KEY, "--appendfsync", "always")) {
      server.client().text("SET", "who", "Ada");
      String first = server.client().wire("XREAD", "BLOCK", 0, "STREAMS", KEY, 0);
      String id = first.lines().filter(line -> line.matches("\\d+-\\d+")).findFirst().orElseThrow();
      server.kill();
      server.restart();
      server.client().text("SET", "who", "Grace");

      assertThat(server.client().wire("XREAD", "BLOCK", 0, "STREAMS", KEY, id))
          .contains("Grace")
          .doesNotContain("Ada");
    }
  }

  @Test
  void theChangeStreamThreadShouldHaveTheSamePriorityAsTheExecutor() throws IOException {
    node.text("SET", "who", "Ada");
    assertThat(node.read("0", 1)).hasSize(1);

    assertThat(niceOf("changes")).isNotEmpty().isEqualTo(niceOf("executor"));
  }

  /** The nice values of this process's threads with the given name; see proc_pid_stat(5). */
  private static Set<String> niceOf(String name) throws IOException {
    Set<String> values = new HashSet<>();
    try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
      for (Path thread : threads) {
        try {
          String stat = Files.readString(thread.resolve("stat"));
          if (stat.contains(" (" + name + ") ")) {
            values.add(stat.split(" ", -1)[NICE_FIELD]);
          }
        } catch (IOException e) {
          // The thread exited after the directory was listed.
        }
      }
    }
    return values;
  }
}
