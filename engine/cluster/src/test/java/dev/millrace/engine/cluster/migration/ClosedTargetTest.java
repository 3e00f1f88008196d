package dev.millrace.engine.cluster.migration;

import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a server that is closed in a running JVM leaves no import behind. */
@Timeout(120)
@Tag("server")
class ClosedTargetTest {
  private static InProcessServer node(int busPort) {
    return InProcessServer.start(
        "--appendonly", "no",
        "--repl-diskless-sync-delay", "600",
        "--cluster-enabled", "yes",
        "--cluster-port", Integer.toString(busPort));
  }

  private static void awaitReply(RespClient client, String part, Object... command) {
    await()
        .atMost(Duration.ofSeconds(30))
        .pollInSameThread()
        .until(() -> client.wire(command).contains(part));
  }

  @Test
  void anImportThatWaitsForItsSourceShouldEndWithTheServer() {
    int busPort = ServerProcess.freePort();
    try (InProcessServer source = node(busPort)) {
      source.client().text("CLUSTER", "ADDSLOTSRANGE", 0, 16383);
      try (InProcessServer target = node(ServerProcess.freePort())) {
        target.client().text("CLUSTER", "MEET", "127.0.0.1", source.port(), busPort);
        awaitReply(target.client(), "cluster_state:ok", "CLUSTER", "INFO");
        awaitReply(source.client(), "cluster_known_nodes:2", "CLUSTER", "INFO");
        target.client().text("CLUSTER", "MIGRATION", "IMPORT", 0, 0);
        awaitReply(source.client(), "flags=S", "CLIENT", "LIST");
      }

      await()
          .pollInSameThread()
          .until(() -> !source.client().wire("CLIENT", "LIST").contains("flags=S"));
    }
  }
}
