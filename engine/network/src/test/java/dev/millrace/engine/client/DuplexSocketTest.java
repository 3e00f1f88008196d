package dev.millrace.engine.client;

import static dev.millrace.engine.client.LocalPeer.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class DuplexSocketTest {
  private static final Semaphore MAY_INITIALIZE = new Semaphore(0);

  private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
  private final DuplexSocket.Receiver oneByte =
      new DuplexSocket.Receiver() {
        @Override
        public String receive(InputStream in) throws IOException {
          events.add("connected");
          return "read " + (char) in.read();
        }

        @Override
        public void lost(String why) {
          events.add("lost: " + why);
        }
      };

  @Test
  void shouldSendQueuedDataAfterConnecting() throws Exception {
    try (LocalPeer peer = new LocalPeer()) {
      DuplexSocket socket = DuplexSocket.to(peer.endpoint(), Transport.plain(64), "test");
      socket.send(bytes("one"));
      socket.send(bytes("two"));
      assertThat(socket.unsentBytes()).isEqualTo(6);
      assertThat(socket.peerIp()).isEmpty();
      socket.start(oneByte);
      try (Socket server = peer.accept()) {
        assertThat(server.getInputStream().readNBytes(6)).isEqualTo(bytes("onetwo"));
        assertThat(events.take()).isEqualTo("connected");
        assertThat(socket.peerIp()).isEqualTo(server.getLocalAddress().getHostAddress());
        server.getOutputStream().write('x');
        assertThat(events.take()).isEqualTo("lost: read x");
        assertThat(server.getInputStream().read()).isEqualTo(-1);
      }
    }
  }

  @Test
  void closeShouldUnblockAPendingRead() throws Exception {
    try (LocalPeer peer = new LocalPeer();
        Socket client = new Socket()) {
      peer.endpoint().connect(client);
      DuplexSocket socket = DuplexSocket.accepted(peer.accept(), Transport.plain(64), "test");
      socket.start(oneByte);
      assertThat(events.take()).isEqualTo("connected");
      socket.close();
      assertThat(events.take()).startsWith("lost: ");
    }
  }

  @Test
  void aFailedHandshakeShouldBeReportedBeforeAnyDataIsRead() throws Exception {
    Transport untrusted =
        Transport.over(
            connected -> {
              throw new IOException("untrusted");
            },
            64);
    try (LocalPeer peer = new LocalPeer()) {
      DuplexSocket.to(peer.endpoint(), untrusted, "test").start(oneByte);
      assertThat(events.take()).isEqualTo("lost: untrusted");
    }
  }

  /**
   * A class whose initialization blocks. Each virtual thread that uses it pins a carrier thread.
   */
  private static final class SlowClass {
    static {
      MAY_INITIALIZE.acquireUninterruptibly();
    }

    static void use() {}
  }

  @Test
  void shouldConnectWhileVirtualThreadsAreBlockedOnClassInitialization() throws Exception {
    int cores = Math.min(Runtime.getRuntime().availableProcessors(), 64);
    CountDownLatch running = new CountDownLatch(cores);
    try (LocalPeer peer = new LocalPeer()) {
      for (int i = 0; i < cores; i++) {
        Thread.startVirtualThread(() -> {
          running.countDown();
          SlowClass.use();
        });
      }
      running.await();
      DuplexSocket.to(peer.endpoint(), Transport.plain(64), "test").start(oneByte);
      try (Socket _ = peer.accept()) {
        assertThat(events.take()).isEqualTo("connected");
      }
    } finally {
      MAY_INITIALIZE.release();
    }
  }
}
