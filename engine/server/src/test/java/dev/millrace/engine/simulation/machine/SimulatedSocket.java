package dev.millrace.engine.simulation.machine;

import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One end of a simulated TCP connection. All methods are non-blocking. */
public final class SimulatedSocket {

  private enum State {
    OPEN,
    /** The peer has closed its end. Data already received can still be read. */
    INPUT_ENDED,
    /** The peer has closed its end without reading all data sent to it. Further writes fail. */
    REFUSED,
    RESET,
    CLOSED
  }

  /** A packet in flight. If {@code bytes} is null, the packet closes the connection. */
  private record Packet(long dueNanos, @Nullable ByteBuffer bytes) {}

  /** Since the process has read a byte. */
  final Silence input;

  /** Since the process has read or written a byte. */
  final Silence traffic;

  private final Scheduler scheduler;
  private final Route route;
  private final Host host;
  private final InetSocketAddress local;
  private final ArrayDeque<Packet> inFlight = new ArrayDeque<>();
  private final ArrayDeque<ByteBuffer> arrived = new ArrayDeque<>();
  private @Nullable SimulatedSocket peer;
  private Signal signal;
  private Tap tap = Tap.NONE;
  private State state = State.OPEN;
  private long sendingUntilNanos;
  private long lagNanos;

  /** The number of bytes written to this socket that the peer has not read yet. */
  private int unreadBytes;

  SimulatedSocket(Scheduler scheduler, Route route, Host host, InetSocketAddress local) {
    this.scheduler = scheduler;
    this.route = route;
    this.host = host;
    this.local = local;
    this.signal = new Signal(scheduler);
    input = new Silence(host);
    traffic = new Silence(host);
    route.sockets.add(this);
  }

  void join(SimulatedSocket other) {
    peer = other;
    other.peer = this;
  }

  void tap(Tap observer) {
    tap = observer;
  }

  /** Keeps a tap's failure from the server, which might catch it. */
  private void observe(Runnable call) {
    try {
      call.run();
    } catch (AssertionError | RuntimeException e) {
      scheduler.fail(e);
    }
  }

  public InetSocketAddress local() {
    return local;
  }

  public InetSocketAddress remote() {
    return peer().local;
  }

  public Host remoteHost() {
    return peer().host;
  }

  /** Delays what this socket sends from now on, in addition to the route's delay. */
  public void lag(Duration lag) {
    lagNanos = lag.toNanos();
  }

  /** The signal raised when the socket may have become readable or writable. */
  Signal signal() {
    return signal;
  }

  public void signal(Signal shared) {
    signal = shared;
  }

  /** Whether the peer has closed or reset the connection, even if bytes are left to read. */
  public boolean isHungUp() {
    return state != State.OPEN;
  }

  public boolean isReadable() {
    return !arrived.isEmpty() || isHungUp();
  }

  public boolean isWritable() {
    return unreadBytes < route.bufferBytes() || isBroken() || state == State.REFUSED;
  }

  int available() {
    return arrived.stream().mapToInt(ByteBuffer::remaining).sum();
  }

  boolean isClosed() {
    return state == State.CLOSED;
  }

  /** Returns how many bytes were read, which may be 0, or -1 at the end of the input. */
  public int read(ByteBuffer into) throws SocketException {
    requireIntact();
    if (arrived.isEmpty()) {
      return isHungUp() ? -1 : 0;
    }
    int start = into.position();
    while (into.hasRemaining() && !arrived.isEmpty()) {
      ByteBuffer first = arrived.getFirst();
      move(first, into, Math.min(first.remaining(), into.remaining()));
      if (!first.hasRemaining()) {
        arrived.removeFirst();
      }
    }
    input.moved();
    traffic.moved();
    boolean wasFull = !peer().isWritable();
    peer().unreadBytes -= into.position() - start;
    if (wasFull) {
      peer().changed();
    }
    observe(() -> tap.read(into.slice(start, into.position() - start)));
    return into.position() - start;
  }

  /**
   * Writes as much as fits in the socket buffer. Returns the number of bytes written, which may be
   * 0.
   */
  public int write(ByteBuffer from) throws SocketException {
    requireIntact();
    if (state == State.REFUSED) {
      throw new SocketException("Broken pipe");
    }
    int taken = Math.clamp(route.bufferBytes() - unreadBytes, 0, from.remaining());
    unreadBytes += taken;
    if (taken > 0) {
      traffic.moved();
    }
    observe(() -> tap.wrote(from.slice(from.position(), taken)));
    int delivered = route.deliveredBytes(this, from.slice(from.position(), taken));
    for (int left = delivered; left > 0; left -= route.packetBytes()) {
      ByteBuffer bytes = ByteBuffer.allocate(Math.min(left, route.packetBytes()));
      move(from, bytes, bytes.capacity());
      send(bytes.flip());
    }
    if (delivered < taken) {
      // An injected fault breaks the connection in the middle of this write. Drop the remaining
      // bytes. The peer still receives all bytes before the break.
      from.position(from.position() + taken - delivered);
      state = State.RESET;
      send(null);
      changed();
    }
    return taken;
  }

  /** Closes the socket. The peer still receives the data already written, followed by EOF. */
  public void close() {
    if (state != State.CLOSED) {
      observe(tap::closing);
      state = State.CLOSED;
      arrived.clear();
      send(null);
      changed();
    }
  }

  void resetBothEnds() {
    reset();
    peer().reset();
  }

  void reset() {
    inFlight.clear();
    arrived.clear();
    route.sockets.remove(this);
    if (state != State.CLOSED) {
      state = State.RESET;
      changed();
    }
  }

  void changed() {
    signal.raise();
  }

  private void send(@Nullable ByteBuffer bytes) {
    long nowNanos = scheduler.nanos();
    sendingUntilNanos =
        Math.max(sendingUntilNanos, nowNanos) + (bytes == null ? 0 : route.nanosFor(bytes.limit()));
    long dueNanos = sendingUntilNanos + route.delayNanos() + lagNanos;
    inFlight.add(new Packet(dueNanos, bytes));
    scheduler.after(dueNanos - nowNanos, this::deliver);
  }

  /**
   * Recomputes the delivery times of the packets in flight, so that they arrive sooner. Called when
   * the bandwidth limit is removed.
   */
  void reschedule() {
    sendingUntilNanos = scheduler.nanos();
    List<Packet> waiting = List.copyOf(inFlight);
    inFlight.clear();
    waiting.forEach(packet -> send(packet.bytes));
  }

  /** Hands the packets that are due to the peer, in order. */
  void deliver() {
    SimulatedSocket to = peer();
    while (!route.holds(host)
        && !inFlight.isEmpty()
        && inFlight.getFirst().dueNanos <= scheduler.nanos()) {
      ByteBuffer bytes = inFlight.removeFirst().bytes;
      if (bytes == null) {
        route.sockets.remove(this);
        to.state = to.state == State.OPEN ? State.INPUT_ENDED : to.state;
        if (to.unreadBytes > 0) {
          // Closing a socket with unread bytes resets the connection.
          to.breakOutput();
        }
      } else if (to.isBroken()) {
        // The peer has closed its socket, so drop the packet. Also make further writes on our
        // socket fail, unless packets from the peer are still in flight.
        if (to.inFlight.isEmpty()) {
          breakOutput();
        }
      } else {
        to.arrived.add(bytes);
      }
      to.changed();
    }
  }

  private void breakOutput() {
    state = isBroken() ? state : State.REFUSED;
    changed();
  }

  private boolean isBroken() {
    return state == State.RESET || state == State.CLOSED;
  }

  private void requireIntact() throws SocketException {
    if (isBroken()) {
      throw new SocketException(state == State.RESET ? "Connection reset" : "Socket closed");
    }
  }

  private SimulatedSocket peer() {
    return Objects.requireNonNull(peer);
  }

  private static void move(ByteBuffer from, ByteBuffer to, int bytes) {
    to.put(from.slice(from.position(), bytes));
    from.position(from.position() + bytes);
  }
}
