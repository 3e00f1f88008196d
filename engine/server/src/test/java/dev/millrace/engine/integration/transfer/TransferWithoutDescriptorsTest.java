package dev.millrace.engine.integration.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.ResourceLimit;
import dev.millrace.engine.testing.RespClient;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a master that has no file descriptor left when a transfer is to begin. */
@Tag("server")
class TransferWithoutDescriptorsTest {
  private static long replicas(LiveServer master) {
    return master.infoNumber("replication", "connected_slaves");
  }

  /** A replica that waits for a base gets keepalives, so it would never give up by itself. */
  @ParameterizedTest
  @CsvSource({"true,+CONTINUE", "false,+FULLRESYNC"})
  void theReplicaShouldBeDisconnectedSoThatItTriesAgain(boolean resumes, String reply) {
    try (LiveServer master =
        LiveServer.start("--io-transport", "epoll", "--repl-backlog-size", "16kb")) {
      String id = resumes ? master.infoField("replication", "master_replid") : "?";
      for (int i = 0; i < 100; i++) {
        master.client().text("SET", "k", "v".repeat(50_000));
      }
      master.client().text("BGREWRITEAOF");
      await().pollInSameThread().until(() -> master.log().contains("wrote an AOF base"));
      RespClient replica = master.connect();
      replica.text("PING");

      try (ResourceLimit _ = ResourceLimit.noMoreDescriptors(master.processId())) {
        replica.send("PSYNC", id, 1);

        assertThat(replica.nextLine()).startsWith(reply);
        await().pollInSameThread().until(() -> replicas(master) == 0);
      }

      assertThat(master.log()).containsPattern("cannot be sent to .*Too many open files");
    }
  }
}
