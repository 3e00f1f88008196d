package dev.millrace.tools.analysis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.tools.CommandLineRun;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.json.JSONObject;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(120)
@Tag("server")
class KeysCommandTest {
  @TempDir Path data;

  private static void send(RespClient client, String commands) {
    for (String command : commands.split(",", -1)) {
      assertThat(client.wire((Object[]) command.split(" ", -1))).as(command).doesNotStartWith("-");
    }
  }

  private static void fill(RespClient client) {
    send(
        client,
        "SET s:1 1,SET s:2 ab EX 999,SADD set a,ZADD z 1 a,XADD x * a b,XGROUP CREATE x g 0,HSETEX h EX 999 FIELDS 1 a b,SELECT 2");
    client.call("RPUSH", new byte[] {'l', -1}, "v".repeat(50_000));
  }

  private static String keys(Object... arguments) {
    CommandLineRun run =
        CommandLineRun.of(Stream.concat(Stream.of("aof", "keys"), Stream.of(arguments)).toArray());
    assertThat(run.status()).as(run.err()).isZero();
    return run.out().replaceAll(" +", " ");
  }

  private static void assertFilled(Path source) {
    assertThat(keys(source))
        .contains(
            " 2 9 50.0 % string s:*", "set - 0 set", "zset - 0 z", "stream - 0 x", "hash - 0 h");
    assertThat(keys(source, "--count", 1)).containsPattern("key\n 50,0\\d\\d list - 2 l\\\\xff\n$");
  }

  @Test
  void shouldReportKeySizesForEveryType() throws Exception {
    try (InProcessServer server =
        InProcessServer.start(data, "--appendonly", "yes", "--redis-version", "8.8")) {
      fill(server.client());
      send(server.client(), "JSON.SET j $ [1],BF.ADD b x,SAVE,BGREWRITEAOF");
      await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> assertFilled(data));
      assertThat(keys(data)).contains("json - 2 j", "bloom - 2 b");
      assertThat(CommandLineRun.of("aof", "top", data, "--from", "1h ago").out())
          .contains("json.set", "2  l\\xff");
    }
    Path file = data.resolve("dump.rdb");
    assertThat(new JSONObject(keys(file, "--json")).query("/biggest/0/key")).isEqualTo("l\\xff");
    assertThat(new JSONObject(keys(file, "--json", "--list", "--keys", "s:*")).getJSONArray("list"))
        .hasSize(2);
    assertThat(keys(file, "--list", "--keys", "?\\xff")).contains("l\\xff", "\n1 keys");

    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length - 1] ^= 1;
    CommandLineRun run = CommandLineRun.of("aof", "keys", Files.write(file, bytes), "--list");
    assertThat(run.status()).isEqualTo(1);
    assertThat(run.err()).contains("dump.rdb", "CRC error");
    assertThat(run.out()).doesNotContain(" keys, ");
  }

  @Test
  void anEmptyKeyNameShouldGetExtraQuotesInTablesButNotInJson() {
    try (InProcessServer server = InProcessServer.start(data, "--appendonly", "yes")) {
      send(server.client(), "SET  v,SAVE");
      await()
          .untilAsserted(
              () -> assertThat(CommandLineRun.of("aof", "top", data).out()).contains("0  \"\"\n"));
    }
    Path file = data.resolve("dump.rdb");
    assertThat(keys(file)).contains("string - 0 \"\"\n");
    assertThat(new JSONObject(keys(file, "--json")).query("/biggest/0/key")).isEqualTo("");
  }

  @ParameterizedTest
  @EnumSource(LaterPeers.class)
  @Tag("long")
  void shouldReadStockRdbFilesWithUnsupportedTypes(LaterPeers peer) {
    Path file = data.resolve("dump.rdb");
    try (RealRedis stock = peer.startIn(data)) {
      fill(stock.client());
      send(stock.client(), "SAVE");
      assertFilled(file);
      if (peer == LaterPeers.REDIS_8) {
        send(stock.client(), "ARSET a 5 x,VADD v VALUES 2 1 2 e,SAVE");
        assertThat(keys(file)).contains("array - 2 a", "module - 2 v");
      }
    }
  }
}
