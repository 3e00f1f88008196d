package dev.millrace.engine.net.transport;

import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Polls the sockets of one event loop and drives their links' receives and sends.
 *
 * <p>Owned by: the event loop, from {@link #start} on; {@link #wake} any thread.
 */
public abstract class Driver {
  /** The maximum size of one {@link Endpoint#received} call. */
  public static final int RECEIVE_BYTES = 64 * 1024;

  /** The maximum number of bytes that a link delivers after it was paused. */
  public static final int OVERRUN_BYTES = 96 * 1024;

  /** Limits the sockets served per poll, to keep replies prompt and data in the CPU cache. */
  static final int RECEIVES_PER_POLL = 64;

  /** How long a poll waits if no socket is ready. */
  public enum Wait {
    NEVER,
    /** For a millisecond. */
    BRIEFLY,
    /** Until {@link #wake}. */
    INDEFINITELY
  }

  final Spans spans = new Spans();
  private final Set<SocketLink> links = new LinkedHashSet<>();
  private final ArrayDeque<SocketLink> released = new ArrayDeque<>();
  private boolean closed;

  /** Binds the driver to the calling thread. */
  public void start() {}

  /** The link of a socket that was accepted by this driver's transport. */
  public abstract Link link(AcceptedSocket socket);

  /** Whether {@link Link#send} only queues the bytes, so that the next poll has work to do. */
  public boolean sendsInPoll() {
    return false;
  }

  /** Submits the links' pending operations and dispatches events to their endpoints. */
  public final void poll(Wait wait) {
    pollSockets(released.isEmpty() ? wait : Wait.NEVER);
    for (SocketLink link = released.poll(); link != null; link = released.poll()) {
      links.remove(link);
      link.endpoint().closed();
    }
  }

  /**
   * Ends the current or the next wait. The lock keeps a late caller from writing to a descriptor
   * that was closed and reused.
   *
   * @return false once the driver is closed
   */
  public final synchronized boolean wake() {
    if (!closed) {
      signal();
    }
    return !closed;
  }

  /** Closes every link. */
  public final void closeLinks() {
    List.copyOf(links).forEach(Link::close);
  }

  /** Whether any link is open, or closed without its endpoint being notified yet. */
  public final boolean hasLinks() {
    return !links.isEmpty();
  }

  /** Frees the driver, once it has no links. */
  public final synchronized void close() {
    closed = true;
    free();
  }

  final void begun(SocketLink link) {
    links.add(link);
  }

  /** The link's socket is closed, and the kernel no longer reads its endpoint's memory. */
  final void released(SocketLink link) {
    released.add(link);
  }

  abstract void pollSockets(Wait wait);

  abstract void signal();

  abstract void free();
}
