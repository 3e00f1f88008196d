package dev.millrace.engine.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.handler.ssl.SslHandler;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;

/**
 * Where clients come in by TLS. Until its handshake is done a client is none: nothing of the server
 * is held for it but the socket and what the handshake itself needs, it has {@value
 * #HANDSHAKE_SECONDS} s, and only so many may be about it at once (L7).
 *
 * <p>Signing and verifying are done by a thread of its own, so that the event loops go on serving
 * however many come at once.
 *
 * <p>Threads: {@link #begin} the connection's event loop; the rest whoever starts and stops the
 * network.
 */
final class TlsEntrance implements AutoCloseable {
  /** Bytes asked of the socket at once: about a record, for what is there of one is kept. */
  static final int RECEIVE_BYTES = 16 * 1024;

  private static final int HANDSHAKE_SECONDS = 10;
  private static final int HANDSHAKES_MAX = 4096;

  /** How long a client that does not read may keep a connection that was closed. */
  private static final int FAREWELL_SECONDS = 1;

  private static final int IDLE_SECONDS = 10;

  private final NetworkServer server;
  private final Supplier<SSLEngine> engines;
  private final Listeners listeners = new Listeners();
  private final int handshakesMax;
  private final Set<Channel> handshakes = ConcurrentHashMap.newKeySet();
  private final HandshakeFailures failures = new HandshakeFailures();
  private final ThreadPoolExecutor signing;

  /**
   * Nothing is listened on yet.
   *
   * @param connectionsMax connections the process has descriptors for
   */
  TlsEntrance(NetworkServer server, int connectionsMax, Supplier<SSLEngine> engines) {
    this.server = server;
    this.engines = engines;
    this.handshakesMax = Math.min(HANDSHAKES_MAX, connectionsMax / 2);
    // At most one task waits for each connection.
    signing =
        new ThreadPoolExecutor(
            1,
            1,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name("tls-handshake").factory());
    signing.allowCoreThreadTimeOut(true);
  }

  Listeners listeners() {
    return listeners;
  }

  /** Handshakes that may be under way at once. */
  int handshakesMax() {
    return handshakesMax;
  }

  void begin(Channel channel) {
    if (handshakes.size() >= handshakesMax) {
      failures.report(channel, "too many TLS handshakes in progress");
      ChannelFuture _ = channel.close();
      return;
    }
    handshakes.add(channel);
    SslHandler tls = new SslHandler(engines.get(), signing);
    tls.setHandshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS);
    tls.setCloseNotifyFlushTimeout(FAREWELL_SECONDS, TimeUnit.SECONDS);
    channel
        .pipeline()
        .addLast(
            new LaterClose(),
            tls,
            new TlsHandshake(server, failures, () -> handshakes.remove(channel)));
  }

  /** Gives up whoever is about it. */
  void dropHandshakes() {
    for (Channel channel : handshakes) {
      ChannelFuture _ = channel.close();
    }
  }

  /** After the event loops have ended. */
  @Override
  public void close() {
    signing.shutdown();
  }
}
