package dev.millrace.bench.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.process.SlowLink;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the rate-limited link between a master and a slow replica. */
@Tag("long")
class SlowLinkTest {
  private static final int BYTES = 500_000;

  @Test
  void shouldForwardAllDataAtTheRateLimit() throws IOException {
    try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        SlowLink link = SlowLink.to(listener.getLocalPort(), 1_000_000);
        Socket client = new Socket(InetAddress.getLoopbackAddress(), link.port());
        Socket server = listener.accept()) {
      client.getOutputStream().write(7);
      assertThat(server.getInputStream().read()).isEqualTo(7);
      assertThat(link.drops()).isZero();
      long start = System.nanoTime();
      Thread.ofPlatform().daemon().start(() -> writeAndClose(server));
      assertThat(client.getInputStream().readAllBytes()).hasSize(BYTES);
      // At this rate the transfer takes 500 ms. Require only 400 ms, because the link allows an
      // initial burst.
      assertThat(System.nanoTime() - start).isGreaterThan(400_000_000L);
      assertThat(link.drops()).isEqualTo(1);
    }
  }

  private static void writeAndClose(Socket server) {
    try (server) {
      server.getOutputStream().write(new byte[BYTES]);
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }
}
