package dev.millrace.engine.pipeline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests zero-copy replies of large strings. The client must receive the value that the key had when
 * the command ran.
 */
@Timeout(120)
@Tag("server")
class LargeRepliesTest {
  /** The value size, chosen to exceed the socket buffers between server and client. */
  private static final int BYTES = 7_000_000;

  private static final List<String> CHANGES =
      List.of(
          "SETRANGE key 6999990 changed",
          "APPEND key more",
          "SETBIT key 99999999 1",
          "BITFIELD key INCRBY u8 #6999999 1",
          "BITOP NOT key key",
          "SET key short",
          "DEL key",
          "FLUSHALL SYNC",
          "DEBUG RELOAD");

  private final byte[] value = new byte[BYTES];

  LargeRepliesTest() {
    new SplittableRandom(20261225).nextBytes(value);
  }

  @ParameterizedTest
  @ValueSource(strings = {"auto", "nio"})
  void l3_aSlowReaderShouldGetTheOriginalValueIfTheKeyChanges(String transport) {
    try (InProcessServer server =
            InProcessServer.start(
                "--appendonly",
                "no",
                "--enable-debug-command",
                "yes",
                "--io-transport",
                transport);
        RespClient writer = RespClient.connect(server.port())) {
      for (String change : CHANGES) {
        readDuring(
            server,
            change,
            () -> assertThat(writer.wire((Object[]) change.split(" ", -1))).doesNotStartWith("-"));
      }
    }
  }

  @Test
  void l3_aFullSyncShouldNotChangeAReplyThatIsStillBeingSent() {
    try (InProcessServer master = InProcessServer.start();
        InProcessServer server = InProcessServer.start();
        RespClient writer = RespClient.connect(server.port())) {
      readDuring(
          server,
          "a full copy",
          () -> {
            writer.call("REPLICAOF", "127.0.0.1", master.port());
            await()
                .until(() -> writer.text("INFO", "replication").contains("master_link_status:up"));
            assertThat(writer.wire("DBSIZE")).isEqualTo(":0\r\n");
          });
    }
  }

  private void readDuring(InProcessServer server, String name, Runnable change) {
    try (RespClient reader = RespClient.connect(server.port(), 128 * 1024)) {
      reader.call("SET", "key", value);
      reader.send("GET", "key");
      assertThat(reader.nextLine()).isEqualTo("$" + BYTES);
      change.run();
      assertThat(Arrays.mismatch(reader.readBytes(BYTES), value))
          .as("first byte that differs after %s", name)
          .isEqualTo(-1);
    }
  }
}
