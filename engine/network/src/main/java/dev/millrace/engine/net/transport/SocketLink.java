package dev.millrace.engine.net.transport;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The transport-independent part of a {@link Link}. It tracks whether the {@link Endpoint} wants to
 * receive or send, and whether the socket is ready. Subclasses make the system calls and report the
 * results to this class.
 *
 * <p>Owned by: its event loop.
 */
abstract class SocketLink implements Link {
  private static final Logger LOG = LoggerFactory.getLogger(SocketLink.class);

  /** The maximum number of consecutive sends before yielding to other sockets. */
  private static final int SENDS_AT_ONCE = 4;

  private enum Input {
    WANTED,
    PAUSED,
    ENDED
  }

  private enum Output {
    IDLE,
    /** The result of {@link #transmit} is outstanding. */
    SENDING,
    /** Waiting for the socket to become writable. */
    BLOCKED
  }

  private final Driver driver;
  private final AcceptedSocket socket;
  private @Nullable Endpoint endpoint;
  private Input input = Input.WANTED;
  private Output output = Output.IDLE;
  private int bytesOffered;
  private boolean hungUp;
  private boolean closing;

  SocketLink(Driver driver, AcceptedSocket socket) {
    this.driver = driver;
    this.socket = socket;
  }

  /**
   * Tells the transport which socket events to report: readable, writable or hung up. The {@code
   * awaits…} methods say which of them are needed.
   */
  abstract void watch();

  /**
   * Starts a non-blocking send. Reports the result through {@link #transmitted} or {@link #fail},
   * possibly asynchronously.
   */
  abstract void transmit(Spans spans);

  /** Closes the socket and calls {@link Driver#released}, possibly asynchronously. */
  abstract void release();

  @Override
  public final AcceptedSocket socket() {
    return socket;
  }

  @Override
  public final void begin(Endpoint user) {
    endpoint = user;
    driver.register(this);
    watch();
  }

  @Override
  public final void receiving(boolean wanted) {
    Input next = wanted ? Input.WANTED : Input.PAUSED;
    if (input != Input.ENDED && input != next) {
      input = next;
      watchIfOpen();
    }
  }

  @Override
  public final void send() {
    Spans spans = driver.spans;
    for (int sends = 0; output == Output.IDLE && !closing; sends++) {
      spans.clear();
      endpoint().unsent(spans);
      if (spans.bytes() == 0 || closing) {
        return;
      }
      if (sends == SENDS_AT_ONCE) {
        output = Output.BLOCKED;
        watch();
        return;
      }
      output = Output.SENDING;
      bytesOffered = spans.bytes();
      transmit(spans);
    }
  }

  @Override
  public final void close() {
    if (!closing) {
      closing = true;
      release();
    }
  }

  final Endpoint endpoint() {
    return Objects.requireNonNull(endpoint);
  }

  final boolean isClosing() {
    return closing;
  }

  final boolean awaitsInput() {
    return input == Input.WANTED && !closing;
  }

  /**
   * Whether to watch for a hang-up event. That is needed while input is paused, because no read
   * would see the EOF.
   */
  final boolean awaitsHangUp() {
    return input == Input.PAUSED && !hungUp && !closing;
  }

  final boolean awaitsWritable() {
    return output == Output.BLOCKED && !closing;
  }

  final void watchIfOpen() {
    if (!closing) {
      watch();
    }
  }

  /** Handles a send that wrote {@code bytes}, which may be 0. */
  final void transmitted(long bytes) {
    output = bytes < bytesOffered ? Output.BLOCKED : Output.IDLE;
    if (output == Output.BLOCKED) {
      watchIfOpen();
    }
    if (bytes > 0) {
      endpoint().sent(bytes);
    }
  }

  final void onWritable() {
    output = Output.IDLE;
    send();
    watchIfOpen();
  }

  final void peerHungUp() {
    hungUp = true;
    endpoint().hungUp();
    watchIfOpen();
  }

  final void endOfInput() {
    input = Input.ENDED;
    endpoint().inputEnded();
    watchIfOpen();
  }

  /** Closes a broken connection, typically after a reset by the peer. */
  final void fail(String reason) {
    LOG.debug("Closing the connection of {}: {}", socket.remote(), reason);
    close();
  }
}
