package dev.millrace.engine.net;

import static org.awaitility.Awaitility.await;

import dev.millrace.engine.net.transport.TransportChoice;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Objects;

/** A TCP connection over loopback, of which the server's end is taken from its event loop. */
public final class TakenLoopback implements AutoCloseable {
  private static final int RECEIVE_BUFFER_BYTES = 256 << 10;

  private final FakeExecutor server;
  private final SocketChannel peer;
  private final TakenSocket taken;

  public TakenLoopback(TransportChoice transport) throws IOException {
    server = FakeExecutor.on(transport);
    peer = SocketChannel.open();
    peer.setOption(StandardSocketOptions.SO_RCVBUF, RECEIVE_BUFFER_BYTES);
    peer.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.server.port()));
    peer.configureBlocking(false);
    await().pollInterval(Duration.ofMillis(2)).until(() -> !server.connected.isEmpty());
    taken = Objects.requireNonNull(server.connected.peek()).takeSocket().join();
  }

  public TakenSocket taken() {
    return taken;
  }

  /** The client's end, which does not block. */
  public SocketChannel peer() {
    return peer;
  }

  @Override
  public void close() throws IOException {
    taken.close();
    peer.close();
    server.close();
  }
}
