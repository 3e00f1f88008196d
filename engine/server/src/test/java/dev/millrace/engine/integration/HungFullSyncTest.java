package dev.millrace.engine.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.Traffic;
import dev.millrace.process.SlowLink;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a replica whose master stops responding in the middle of a full sync. */
@Tag("server")
@Timeout(120)
class HungFullSyncTest {
  private static final int BASE_BYTES = 4 << 20;

  @TempDir Path masterDirectory;
  @TempDir Path replicaDirectory;
  private InProcessServer master;
  private InProcessServer replica;
  private SlowLink link;

  @BeforeEach
  void start() {
    master = InProcessServer.start(masterDirectory);
    // Set repl-timeout longer than any test, so that the hung sync never times out.
    replica = InProcessServer.start(replicaDirectory, "--repl-timeout", "3600");
    link = SlowLink.to(master.port(), BASE_BYTES / 20);
    Traffic.set(master.port(), "new", 1000, 10_000, BASE_BYTES);
  }

  @AfterEach
  void stop() {
    link.close();
    replica.close();
    master.close();
  }

  private void hangWhile(String loadingField) {
    replica.follow(link.port());
    await()
        .atMost(Followers.TIMEOUT)
        .until(() -> replica.infoNumber("persistence", loadingField) == 1);
    link.blackhole();
  }

  @Test
  void sentinelCanPromoteAReplicaDuringAHungSync() {
    RespClient client = replica.client();
    client.text("SET", "old", "data");
    hangWhile("async_loading");

    assertThat(client.text("GET", "old")).isEqualTo("data");
    assertThat(replica.info("replication")).containsEntry("slave_priority", "100");
    client.text("MULTI");
    client.text("SLAVEOF", "NO", "ONE");
    client.call("CONFIG", "REWRITE");
    client.text("CLIENT", "KILL", "TYPE", "normal");
    client.text("CLIENT", "KILL", "TYPE", "pubsub");
    assertThat(client.wire("EXEC")).startsWith("*4\r\n+OK\r\n");

    assertThat(client.text("SET", "after", "promotion")).isEqualTo("OK");
    assertThat(replica.info("persistence")).containsEntry("async_loading", "0");
    await()
        .atMost(Followers.TIMEOUT)
        .until(() -> BrokenSync.partialBases(replica.logDirectory()).isEmpty());
    replica.stop();
    replica.restart();
    assertThat(replica.client().text("DBSIZE")).isEqualTo("2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void replicaofTakesEffectImmediatelyDuringAHungSync(boolean hasKeys) {
    if (hasKeys) {
      replica.client().text("SET", "old", "data");
    }
    hangWhile(hasKeys ? "async_loading" : "loading");

    assertThat(replica.client().text("REPLICAOF", "127.0.0.1", master.port())).isEqualTo("OK");

    Followers.awaitEqual(master, replica);
    assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
  }

  @Test
  void anEmptyReplicaShouldReplyLoadingWhileResumingAFullSync() {
    BrokenSync.beginAndBreak(link, BASE_BYTES / 20, replica);
    link.heal();
    await()
        .atMost(Followers.TIMEOUT)
        .until(() -> replica.infoNumber("persistence", "loading") == 1);
    link.blackhole();

    assertThat(master.infoNumber("replication", "repl_resumed_bases")).isEqualTo(1);
    assertThat(replica.client().wire("GET", "new:1")).startsWith("-LOADING");
    assertThat(replica.info("replication")).containsEntry("slave_priority", "0");
  }
}
