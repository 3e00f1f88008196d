package dev.millrace.engine.integration.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests disconnecting a replica that has stopped reading and has a lot of pending output. */
@Timeout(120)
@Tag("server")
class StalledReplicaTest {
  private static final int RECEIVE_BUFFER_BYTES = 4096;

  /** The value size, chosen to exceed the socket buffer plus the connection's output queue. */
  private static final int BYTES = 8_000_000;

  private final byte[] value = new byte[BYTES];

  StalledReplicaTest() {
    new SplittableRandom(39).nextBytes(value);
  }

  @ParameterizedTest
  @ValueSource(strings = {"auto", "epoll", "nio"})
  void theMasterShouldKeepServingAfterAStalledReplicaDisconnects(String transport) {
    try (InProcessServer master =
        InProcessServer.start("--io-transport", transport, "--repl-backlog-size", "64mb")) {
      for (boolean masterCloses : new boolean[] {true, false}) {
        master.client().text("FLUSHALL");
        stallAndDisconnect(master, masterCloses, "PSYNC", replicationId(master), nextByte(master));
        stallAndDisconnect(master, masterCloses, "PSYNC", "?", "-1");
      }
    }
  }

  private static String replicationId(InProcessServer master) {
    return master.info("replication").getOrDefault("master_replid", "");
  }

  private static String nextByte(InProcessServer master) {
    return Long.toString(master.infoNumber("replication", "master_repl_offset") + 1);
  }

  private void stallAndDisconnect(InProcessServer master, boolean masterCloses, Object... request) {
    try (RespClient replica = RespClient.connect(master.port(), RECEIVE_BUFFER_BYTES)) {
      replica.send(request);
      await().until(replica::hasInput);
      assertThat(master.client().text("SET", "key", value)).isEqualTo("OK");
      await()
          .until(() -> master.client().text("CLIENT", "LIST", "TYPE", "replica").contains("id="));
      if (masterCloses) {
        assertThat(master.client().wire("CLIENT", "KILL", "TYPE", "replica")).isEqualTo(":1\r\n");
      }
    }
    await().until(() -> master.infoNumber("replication", "connected_slaves") == 0);
  }
}
