package dev.millrace.engine.simulation.machine;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The simulated network link between two hosts. Its settings apply to both directions. */
public final class Route {
  private static final long SECOND_NANOS = 1_000_000_000;
  private static final int PACKET_BYTES_MIN = 1 << 10;
  private static final int PACKET_BYTES_MAX = 16 << 10;

  final Set<SimulatedSocket> sockets = new LinkedHashSet<>();
  final Signal resumed;
  private long delayNanos = 100_000;
  private long bytesPerSecond = Long.MAX_VALUE;
  private int bufferBytes = 256 << 10;
  private boolean stalled;
  private @Nullable Host heldSender;
  private boolean removed;
  private @Nullable BaseBreak baseBreak;

  Route(Scheduler scheduler) {
    resumed = new Signal(scheduler);
  }

  /** Sets the one-way delay. */
  public void delay(Duration delay) {
    delayNanos = delay.toNanos();
  }

  /**
   * Limits the bandwidth, separately for each connection and direction. {@link Long#MAX_VALUE}
   * means no limit.
   */
  public void bandwidth(long limitBytesPerSecond) {
    bytesPerSecond = limitBytesPerSecond;
    if (limitBytesPerSecond == Long.MAX_VALUE) {
      sockets.forEach(SimulatedSocket::reschedule);
    }
  }

  /**
   * Sets the socket buffer size: the maximum number of bytes written but not yet read by the peer.
   */
  public void buffers(int bytes) {
    bufferBytes = bytes;
    sockets.forEach(SimulatedSocket::changed);
  }

  /** Holds all traffic, including connection closes, until {@link #resume}. No data is lost. */
  public void stall() {
    stalled = true;
  }

  /** A one-way partition: holds what {@code sender} sends, and all new connections. */
  public void stallFrom(Host sender) {
    stalled |= heldSender != null && heldSender != sender;
    heldSender = sender;
  }

  /** As {@link #stall}, but new connections fail at once with "No route to host". */
  public void remove() {
    stall();
    removed = true;
  }

  public void resume() {
    removed = false;
    stalled = false;
    heldSender = null;
    resumed.raise();
    List.copyOf(sockets).forEach(SimulatedSocket::deliver);
  }

  /** Immediately resets both ends of every open connection, dropping the bytes in flight. */
  public void reset() {
    List.copyOf(sockets).forEach(SimulatedSocket::reset);
  }

  /** Sets the fault that breaks a connection during a full sync. Null removes the fault. */
  public void baseBreak(@Nullable BaseBreak next) {
    baseBreak = next;
  }

  /**
   * Returns how many of the given bytes the route delivers to the peer. It delivers all of them,
   * unless a {@link BaseBreak} fault breaks the connection partway.
   */
  int deliveredBytes(SimulatedSocket socket, ByteBuffer bytes) {
    return baseBreak == null ? bytes.remaining() : baseBreak.deliveredBytes(socket, bytes);
  }

  boolean isRemoved() {
    return removed;
  }

  /** Whether traffic is held in at least one direction. */
  public boolean isStalled() {
    return stalled || heldSender != null;
  }

  boolean holds(Host sender) {
    return stalled || heldSender == sender;
  }

  long delayNanos() {
    return delayNanos;
  }

  int bufferBytes() {
    return bufferBytes;
  }

  /** Large packets save time, but a slow link must not look like one that is silent. */
  int packetBytes() {
    return Math.clamp(bytesPerSecond / 2, PACKET_BYTES_MIN, PACKET_BYTES_MAX);
  }

  long nanosFor(int bytes) {
    return bytes * SECOND_NANOS / bytesPerSecond;
  }
}
