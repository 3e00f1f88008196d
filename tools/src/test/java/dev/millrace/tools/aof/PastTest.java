package dev.millrace.tools.aof;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.SegmentName;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.LiveServer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.params.SetParams;

/** Tests key history and point-in-time recovery from the AOF of a running server. */
@Timeout(60)
@Tag("server")
class PastTest {
  @TempDir Path data;
  @TempDir Path other;

  private LiveServer server;
  private Jedis client;

  @BeforeEach
  void start() throws Exception {
    server = new LiveServer(data);
    client = server.client();
  }

  @AfterEach
  void stop() throws Exception {
    server.close();
  }

  private CommandLineRun run(Object... arguments) {
    // A write reaches the AOF a few milliseconds after it is acknowledged, so wait for it.
    client.waitAOF(1, 0, 5000);
    CommandLineRun run = CommandLineRun.of(arguments);
    assertThat(run.status()).as(run.err() + run.out()).isZero();
    return run;
  }

  private List<String> history(String key) {
    return run("history", data, key).lines().stream().filter(l -> !l.startsWith("#")).toList();
  }

  private static long offset(String line) {
    return Long.parseLong(line.strip().split(" ", 2)[0]);
  }

  @Test
  void historyShouldListOnlyTheWritesToTheKey() {
    client.set("user:7", "Ada");
    client.set("other", "user:7");
    client.sadd("names", "user:7");
    client.eval("redis.call('append', KEYS[1], ' L.')", 1, "user:7");
    client.rename("user:7", "user:8");
    client.select(3);
    client.mset("a", "1", "user:7", "again");

    List<String> lines = history("user:7");

    assertThat(lines)
        .extracting(line -> line.replaceAll("^ *\\d+ +[-\\d]+( [:\\d]+)? +", ""))
        .containsExactly(
            "db 0  SET user:7 Ada",
            "db 0  append user:7 \" L.\"",
            "db 0  RENAME user:7 user:8",
            "db 3  MSET a 1 user:7 again");
    assertThat(lines).extracting(PastTest::offset).isSorted();
  }

  @Test
  void shouldRestoreDeletedKeysWithoutChangingOtherKeys() {
    byte[] odd = "user:\u00ff\n".getBytes(StandardCharsets.ISO_8859_1);
    client.hset("user:7", Map.of("name", "Ada", "born", "1815"));
    client.set("user:8", "Grace", SetParams.setParams().ex(1000));
    client.set(odd, new byte[] {0, -1, 13});
    client.set("count", "1");
    client.bgrewriteaof();
    client.hset("user:7", "name", "Ada Lovelace");
    client.del("user:7", "user:8");
    client.del(odd);
    client.set("count", "2");
    long deletion = offset(history("user:7").getLast());

    CommandLineRun run =
        run(
            "restore",
            data,
            "--to",
            deletion,
            "--keys",
            "user:*",
            "--into",
            "127.0.0.1:" + server.port());

    assertThat(run.out()).containsPattern("replication offset " + deletion + " \\(20.*\\): 3");
    assertThat(client.hgetAll("user:7")).isEqualTo(Map.of("name", "Ada Lovelace", "born", "1815"));
    assertThat(client.get("user:8")).isEqualTo("Grace");
    assertThat(client.ttl("user:8")).isBetween(900L, 1000L);
    assertThat(client.get(odd)).isEqualTo(new byte[] {0, -1, 13});
    assertThat(client.get("count")).isEqualTo("2");
  }

  @Test
  void shouldRestoreADataDirectoryAtAGivenOffset() throws Exception {
    for (int i = 0; i < 300; i++) {
      client.set("key:" + i, "v".repeat(10_000));
    }
    client.flushAll();
    client.set("after", "1");
    long emptied = offset(history("key:0").getLast());
    Path made = other.resolve("made");

    CommandLineRun run = run("restore", data, made, "--to", emptied);

    assertThat(run.out()).contains("./millrace server --dir " + made + " --appendonly yes");
    try (LiveServer past = new LiveServer(made)) {
      assertThat(past.client().dbSize()).isEqualTo(300);
      assertThat(past.client().get("key:299")).hasSize(10_000);
      past.client().set("goes on", "there");
    }
    assertThat(client.dbSize()).isEqualTo(1);
  }

  @Test
  void shouldReportInvalidArgumentsAndLeaveNoFiles() throws Exception {
    client.set("a", "1");
    client.waitAOF(1, 0, 5000);
    Path full = Files.createFile(other.resolve("file"));
    assertError("is not empty", "restore", data, other);
    assertError("either NEW or --into", "restore", data);
    assertError("--keys requires --into", "restore", data, other, "--keys", "a*");
    assertError("not yesterday", "restore", data, full, "--to", "yesterday");
    Files.delete(full);
    assertError("the AOF ends at", "restore", data, other, "--to", "999999");
    assertThat(other.toFile().list()).doesNotContain("appendonlydir");
  }

  @Test
  void restoreShouldFailOnAnUnsupportedCommand() throws Exception {
    client.set("k", "old");
    client.waitAOF(1, 0, 5000);
    Path old = other.resolve("old");
    run("restore", data, old);
    Files.writeString(
        old.resolve("appendonlydir").resolve(new SegmentName(0).fileName()),
        "*5\r\n$3\r\nSET\r\n$1\r\nk\r\n$3\r\nnew\r\n$4\r\nIFGT\r\n$3\r\nold\r\n",
        StandardOpenOption.APPEND);

    String named = "the command 'SET' with arguments";
    assertError(named, "restore", old, other.resolve("new"));
    assertError(named, "restore", old, "--into", "127.0.0.1:" + server.port());
    assertThat(other.resolve("new")).doesNotExist();
  }

  private static void assertError(String wanted, Object... arguments) {
    CommandLineRun run = CommandLineRun.of(arguments);
    assertThat(run.status()).isNotZero();
    assertThat(run.err()).contains(wanted);
  }

  @Test
  void shouldFollowAKeyThroughTheRenamesOfALongTransaction() {
    client.set("k0", "travelled");
    client.eval(
        "for i = 1, 10 do redis.call('SET', 'filler', string.rep('v', 1e6))"
            + " redis.call('RENAME', 'k' .. i - 1, 'k' .. i) end");
    client.del("k10");
    long deletion = offset(history("k10").getLast());

    run("restore", data, "--to", deletion, "--keys", "k10", "--into", "127.0.0.1:" + server.port());

    assertThat(client.get("k10")).isEqualTo("travelled");
  }
}
