package dev.millrace.engine.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.Signals;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a CLUSTER command is acknowledged only after its change is saved to nodes.conf. */
@Timeout(60)
@Tag("server")
class SavedChangesTest {
  @Test
  void execShouldWaitForNodesConfAndReportASaveFailure() throws IOException {
    try (LiveServer server =
        LiveServer.startLean(
            "--cluster-enabled",
            "yes",
            "--cluster-port",
            Integer.toString(ServerProcess.freePort()))) {
      Path file = server.directory().resolve("nodes.conf");
      assertThat(addSlot(server.client(), 7)).isEqualTo("*2\r\n+OK\r\n+PONG\r\n");
      assertThat(Files.readString(file)).contains("connected 7\n");

      // Make the next save fail by replacing nodes.conf with a directory. Suspend the node
      // meanwhile, so that it cannot recreate the file.
      Signals.freeze(server.processId());
      Files.delete(file);
      Files.createDirectories(file.resolve("obstacle"));
      Signals.thaw(server.processId());
      assertThat(addSlot(server.client(), 9))
          .startsWith("*2\r\n-ERR error saving the cluster node config")
          .endsWith("+PONG\r\n");
    }
  }

  private static String addSlot(RespClient client, int slot) {
    client.text("MULTI");
    client.text("CLUSTER", "ADDSLOTS", slot);
    client.text("PING");
    return client.wire("EXEC");
  }
}
