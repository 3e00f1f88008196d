package dev.millrace.engine.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.ProcessPeer;
import dev.millrace.process.ServerProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests {@code cluster-announce-hostname}. */
@Timeout(60)
@Tag("server")
class HostNameTest {
  @Test
  void shouldAnnounceTheHostNameAtStartupAndAfterConfigSet() {
    String busPort = Integer.toString(ServerProcess.freePort());
    try (ProcessPeer node =
        LiveServer.startLean(
            "--cluster-enabled",
            "yes",
            "--cluster-port",
            busPort,
            "--cluster-announce-hostname",
            "first.example")) {
      assertThat(node.client().text("CLUSTER", "SLOTS")).isEqualTo("[]");
      node.client().text("CLUSTER", "ADDSLOTSRANGE", 0, 9, 11, 11, 20, 16383);
      assertThat(node.client().text("CLUSTER", "SLOTS"))
          .containsSubsequence("[[0, 9, [", "]]], [11, 11, [", "]]], [20, 16383, [")
          .endsWith("[hostname, first.example]]]]");

      node.client().text("CONFIG", "SET", "cluster-announce-hostname", "second.example");
      assertThat(node.client().text("CLUSTER", "SLOTS")).contains("hostname, second.example");

      Object reply =
          node.client().call("CONFIG", "SET", "cluster-announce-hostname", "x".repeat(256));
      assertThat(String.valueOf(reply)).contains("Hostnames must be less than 256 characters");
    }
  }
}
