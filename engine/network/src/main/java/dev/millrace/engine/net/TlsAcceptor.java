package dev.millrace.engine.net;

import dev.millrace.engine.net.transport.Link;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Accepts TLS connections. A connection becomes a client only after its handshake. Until then it
 * holds just its socket and handshake state, and is subject to a {@link PeerTimeLimit}. While too
 * many handshakes are in progress, new clients wait in the kernel's listen backlog (law L7).
 *
 * <p>Handshakes run on {@link HandshakeThreads}, so that a burst of them does not stall the event
 * loops.
 *
 * <p>Threads: the event loops. The thread that starts and stops the network calls {@link
 * #listeners}, {@link #stopHandshakes} and {@link #close}.
 */
final class TlsAcceptor implements AutoCloseable {
  private static final int HANDSHAKES_MAX = 4096;

  final HandshakeFailures failures = new HandshakeFailures();
  final HandshakeThreads threads =
      new HandshakeThreads(HandshakeThreads.countFor(NetworkServer.CORES));
  private final NetworkServer server;
  private final TlsEngines engines;
  private final Listeners listeners;
  private final PeerTimeLimit timeLimit = new PeerTimeLimit(System.nanoTime());
  private final Set<TlsLink> handshakes = ConcurrentHashMap.newKeySet();
  private final Map<LoopMailbox, TlsBuffers> buffersByLoop = new ConcurrentHashMap<>();
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("tls-timeout").factory());

  /** Creates the TLS acceptor without listening yet. */
  TlsAcceptor(NetworkServer server, TlsEngines engines) {
    this.server = server;
    this.engines = engines;
    this.listeners = new Listeners(server.binder(this::hasRoom, this::begin));
    Future<?> _ = timer.scheduleWithFixedDelay(this::expireHandshakes, 1, 1, TimeUnit.SECONDS);
  }

  Listeners listeners() {
    return listeners;
  }

  private boolean hasRoom() {
    return handshakes.size() < Math.min(HANDSHAKES_MAX, server.freeDescriptors());
  }

  /**
   * Makes room for a new plain-text client if file descriptors have run out. Such a client has
   * priority over unfinished TLS handshakes, so this method aborts the slowest handshake.
   */
  void yieldDescriptor() {
    if (handshakes.size() >= server.freeDescriptors()) {
      long now = System.nanoTime();
      handshakes.stream()
          .max(Comparator.comparingLong(link -> link.peerClock.waitedNanos(now)))
          .filter(handshakes::remove)
          .ifPresent(link -> link.abort("its file descriptor was needed for another client"));
    }
  }

  private void begin(Link socket, LoopMailbox mailbox) {
    TlsRecords records;
    try {
      records =
          new TlsRecords(
              () -> engines.create(threads.load()),
              buffersByLoop.computeIfAbsent(mailbox, _ -> new TlsBuffers()));
    } catch (RuntimeException | Error e) {
      failures.report(socket.socket(), HandshakeFailures.reason(e));
      Refusal.refuse(socket, Refusal.Reason.NO_HANDSHAKE);
      return;
    }
    TlsLink link = new TlsLink(this, socket, mailbox, records);
    handshakes.add(link);
    socket.begin(link);
  }

  /**
   * Called when the client has sent its next handshake messages. Reports how long it took to the
   * {@link PeerTimeLimit}.
   */
  void progressed(TlsLink link) {
    long now = System.nanoTime();
    timeLimit.progressed(link.peerClock.waitedNanos(now), now);
  }

  void completed(TlsLink link, LoopMailbox mailbox) {
    progressed(link);
    handshakes.remove(link);
    server.admit(link, mailbox);
  }

  void abandoned(TlsLink link) {
    handshakes.remove(link);
  }

  private void expireHandshakes() {
    long now = System.nanoTime();
    for (TlsLink link : handshakes) {
      if (link.peerClock.waitedNanos(now) >= timeLimit.nanos(now)) {
        link.abort("the handshake timed out");
      }
    }
  }

  /**
   * Aborts all handshakes. The event loops must still be running, because they receive the results
   * of running handshake steps.
   */
  void stopHandshakes() {
    timer.close();
    handshakes.forEach(link -> link.abort("the server is shutting down"));
    threads.stop();
  }

  /** Frees the buffers. Call only after the event loops have stopped. */
  @Override
  public void close() {
    buffersByLoop.values().forEach(TlsBuffers::close);
  }
}
