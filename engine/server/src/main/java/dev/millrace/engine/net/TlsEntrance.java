package dev.millrace.engine.net;

import dev.millrace.engine.net.transport.Link;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;

/**
 * Where TLS clients come in. Until its handshake is complete a connection is not a client: it holds
 * only its socket and what the handshake needs, it has {@value #HANDSHAKE_SECONDS} s, and only so
 * many may be in progress at once (L7).
 *
 * <p>Handshakes are computed by a thread of their own, so that the event loops keep serving however
 * many arrive.
 *
 * <p>Threads: the event loops; {@link #listeners}, {@link #stopHandshakes} and {@link #close}
 * whichever starts and stops the network.
 */
final class TlsEntrance implements AutoCloseable {
  private static final int HANDSHAKE_SECONDS = 10;
  private static final int HANDSHAKES_MAX = 4096;

  final HandshakeFailures failures = new HandshakeFailures();
  private final NetworkServer server;
  private final Supplier<SSLEngine> engines;
  private final Listeners listeners;
  private final int handshakesMax;
  private final Set<TlsLink> handshakes = ConcurrentHashMap.newKeySet();
  private final Map<LoopMailbox, TlsBuffers> buffersOfLoops = new ConcurrentHashMap<>();
  private final TlsBuffers.Buffer scratch = new TlsBuffers.Buffer();

  /** Its queue holds at most one step for each handshake. */
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("tls-handshake").factory());

  /**
   * Nothing listens yet.
   *
   * @param connectionsMax connections the process has descriptors for
   */
  TlsEntrance(NetworkServer server, int connectionsMax, Supplier<SSLEngine> engines) {
    this.server = server;
    this.engines = engines;
    this.handshakesMax = Math.min(HANDSHAKES_MAX, connectionsMax / 2);
    this.listeners = new Listeners(server.binder(this::begin));
    Future<?> _ = thread.scheduleWithFixedDelay(this::expireHandshakes, 1, 1, TimeUnit.SECONDS);
  }

  Listeners listeners() {
    return listeners;
  }

  /** Handshakes that may be in progress at once. */
  int handshakesMax() {
    return handshakesMax;
  }

  private void begin(Link socket, LoopMailbox mailbox) {
    if (handshakes.size() >= handshakesMax) {
      refuse(socket, "too many TLS handshakes in progress");
      return;
    }
    TlsRecords records;
    try {
      records =
          new TlsRecords(
              engines.get(), buffersOfLoops.computeIfAbsent(mailbox, _ -> new TlsBuffers()));
    } catch (RuntimeException | Error e) {
      refuse(socket, HandshakeFailures.reason(e));
      return;
    }
    TlsLink link = new TlsLink(this, socket, mailbox, records);
    handshakes.add(link);
    socket.begin(link);
  }

  private void refuse(Link socket, String reason) {
    failures.report(socket.socket(), reason);
    Refusal.refuse(socket, Refusal.Reason.NO_HANDSHAKE);
  }

  /** Runs a step of a handshake on the handshake thread; returns false once that is stopped. */
  boolean runStep(Consumer<TlsBuffers.Buffer> step) {
    try {
      thread.execute(() -> step.accept(scratch));
      return true;
    } catch (RejectedExecutionException stopped) {
      return false;
    }
  }

  void completed(TlsLink link, LoopMailbox mailbox) {
    handshakes.remove(link);
    server.admit(link, mailbox);
  }

  void abandoned(TlsLink link) {
    handshakes.remove(link);
  }

  private void expireHandshakes() {
    long now = System.nanoTime();
    for (TlsLink link : handshakes) {
      if (now - link.acceptedNanos >= TimeUnit.SECONDS.toNanos(HANDSHAKE_SECONDS)) {
        link.expire();
      }
    }
  }

  /** Waits for the steps that were begun, while the event loops can still take their results. */
  void stopHandshakes() {
    thread.close();
  }

  /** After the event loops have ended. */
  @Override
  public void close() {
    buffersOfLoops.values().forEach(TlsBuffers::close);
    scratch.close();
  }
}
