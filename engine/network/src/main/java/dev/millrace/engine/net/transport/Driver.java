package dev.millrace.engine.net.transport;

import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Polls the sockets of one event loop, and performs the receives and sends of each {@link Link}.
 *
 * <p>Owned by: the event loop, once {@link #start} is called. Any thread may call {@link #wake}.
 */
public abstract class Driver {
  /** The maximum size of one {@link Endpoint#received} call. */
  public static final int RECEIVE_BYTES = 64 * 1024;

  /**
   * The maximum number of bytes that a {@link Link} may still deliver after receiving is paused.
   */
  public static final int OVERRUN_BYTES = 96 * 1024;

  /** Limits the sockets served per poll, to keep replies prompt and data in the CPU cache. */
  static final int RECEIVES_PER_POLL = 64;

  /** How long a poll waits if no socket is ready. */
  public enum Wait {
    NEVER,
    /** Waits for up to a millisecond. */
    BRIEFLY,
    /** Waits until a socket is ready or {@link #wake} is called. */
    INDEFINITELY
  }

  final Spans spans = new Spans();
  private final Set<SocketLink> links = new LinkedHashSet<>();
  private final ArrayDeque<SocketLink> released = new ArrayDeque<>();
  private boolean closed;

  /** Binds the driver to the calling thread. */
  public void start() {}

  /** Creates the {@link Link} for a socket that this driver's transport accepted. */
  public abstract Link link(AcceptedSocket socket);

  /** Whether {@link Link#send} only queues the bytes, leaving the actual send to the next poll. */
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
   * Wakes the event loop from its current or next poll. Synchronized so that a call racing with
   * {@link #close} cannot write to a reused descriptor.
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

  /** Whether any link is still open or has yet to call {@link Endpoint#closed}. */
  public final boolean hasLinks() {
    return !links.isEmpty();
  }

  /** Frees the driver, once it has no links. */
  public final synchronized void close() {
    closed = true;
    free();
  }

  final void register(SocketLink link) {
    links.add(link);
  }

  /**
   * Called once a link's socket is closed and the kernel no longer reads the link's send buffers.
   */
  final void released(SocketLink link) {
    released.add(link);
  }

  abstract void pollSockets(Wait wait);

  abstract void signal();

  abstract void free();
}
