package dev.millrace.engine.integration.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a replica that knows its master by host name, when the IP address for that name changes.
 * This is common in the cloud.
 */
@Timeout(60)
@Tag("server")
class MasterByNameTest {
  private static final int TIMEOUT_MILLIS = 20_000;

  @TempDir private Path directory;

  @Test
  void aReplicaShouldResolveItsMastersNameAgainOnReconnect() throws IOException {
    Path hosts = directory.resolve("hosts");
    Files.writeString(hosts, "127.0.0.1 db.example\n");
    try (ServerSocket before = listen("127.0.0.1", 0);
        ServerSocket after = listen("127.0.0.2", before.getLocalPort());
        LiveServer replica =
            LiveServer.startWithHosts(
                hosts, "--replicaof", "db.example", Integer.toString(before.getLocalPort()))) {
      try (Socket link = before.accept()) {
        assertThat(link.isConnected()).isTrue();
        Files.writeString(hosts, "127.0.0.2 db.example\n");
      }
      try (Socket link = after.accept()) {
        assertThat(link.isConnected()).as(replica.log()).isTrue();
      }
    }
  }

  /** The JDK would remember the failure for 10 s, whatever {@code config/jvm.flags} says. */
  @Test
  void aReplicaShouldResolveAnUnknownNameAgainAtItsNextAttempt() throws IOException {
    Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost\n");
    try (ServerSocket master = listen("127.0.0.1", 0);
        LiveServer replica = LiveServer.startWithHosts(hosts)) {
      replica.client().text("REPLICAOF", "db.example", master.getLocalPort());
      await().until(() -> replica.log().contains("cannot resolve the host name db.example"));
      Files.writeString(hosts, "127.0.0.1 db.example\n");

      master.setSoTimeout(6000);
      try (Socket link = master.accept()) {
        assertThat(link.isConnected()).isTrue();
      }
    }
  }

  private static ServerSocket listen(String address, int port) throws IOException {
    ServerSocket socket = new ServerSocket(port, 10, InetAddress.getByName(address));
    socket.setSoTimeout(TIMEOUT_MILLIS);
    return socket;
  }
}
