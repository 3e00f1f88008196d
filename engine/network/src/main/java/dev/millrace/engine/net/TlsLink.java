package dev.millrace.engine.net;

import dev.millrace.engine.net.HandshakeThreads.Progress;
import dev.millrace.engine.net.transport.AcceptedSocket;
import dev.millrace.engine.net.transport.Endpoint;
import dev.millrace.engine.net.transport.Link;
import dev.millrace.engine.net.transport.Spans;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.RejectedExecutionException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A TLS layer over any transport. It acts as the {@link Endpoint} of the socket and, after the
 * handshake, as the client's {@link Link}. Plaintext counts as sent only once its TLS records are
 * written to the socket.
 *
 * <p>Owned by: the connection's event loop. Any thread may use {@link #abort} and {@link
 * #peerClock}.
 */
final class TlsLink implements Link, Endpoint {
  private static final Logger LOG = LoggerFactory.getLogger(TlsLink.class);

  private enum State {
    HANDSHAKE,
    OPEN,
    CLOSING,
    CLOSED
  }

  final PeerClock peerClock = new PeerClock(System.nanoTime());
  private final TlsAcceptor acceptor;
  private final Link socket;
  private final LoopMailbox mailbox;
  private final TlsRecords records;
  private @Nullable Endpoint client;
  private State state = State.HANDSHAKE;

  /** Whether a handshake thread currently owns {@link #records}. */
  private boolean stepRunning;

  private HandshakeThreads.@Nullable Step lastStep;
  private Progress progress = Progress.UNANSWERED;
  private boolean inputForStep;
  private boolean hungUp;
  private boolean inputEnded;
  private int plaintextInFlight;

  TlsLink(TlsAcceptor acceptor, Link socket, LoopMailbox mailbox, TlsRecords records) {
    this.acceptor = acceptor;
    this.socket = socket;
    this.mailbox = mailbox;
    this.records = records;
  }

  /** Ends the connection, unless its handshake is complete. */
  void abort(String reason) {
    mailbox.run(() -> {
      if (state == State.HANDSHAKE) {
        fail(reason);
      }
    });
  }

  private void continueHandshake() {
    if (state != State.HANDSHAKE) {
      return;
    }
    if (inputEnded && progress == Progress.UNANSWERED) {
      // The client hung up before our first reply, so it cannot complete the handshake. Fail now,
      // instead of spending CPU time on signing that reply.
      fail(HandshakeFailures.HUNG_UP);
      return;
    }
    socket.receiving(records.inputBytes() < TlsBuffers.RECORD_BYTES_MAX);
    if (stepRunning || records.hasOutput()) {
      return;
    }
    if (inputForStep) {
      inputForStep = false;
      stepRunning = true;
      records.beginStep();
      peerClock.stop(System.nanoTime());
      try {
        lastStep = acceptor.threads.submit(progress, this::step);
      } catch (RejectedExecutionException stopped) {
        stepEnded(this::close);
      }
    } else if (inputEnded) {
      fail(HandshakeFailures.HUNG_UP);
    }
  }

  /** Runs one handshake step on a handshake thread, and posts the outcome to the event loop. */
  private void step(TlsBuffers.Buffer scratch) {
    Runnable next;
    try {
      next = records.step(scratch) ? this::open : this::continueHandshake;
    } catch (SSLException | RuntimeException | Error e) {
      next = () -> fail(HandshakeFailures.reason(e));
    }
    Runnable outcome = next;
    mailbox.run(() -> stepEnded(outcome));
  }

  private void stepEnded(Runnable outcome) {
    stepRunning = false;
    if (state == State.CLOSED) {
      records.release();
    } else if (state == State.HANDSHAKE) {
      records.endStep();
      peerClock.start(System.nanoTime());
      if (records.hasOutput()) {
        progress = Progress.ANSWERED;
        acceptor.progressed(this);
      }
      outcome.run();
      socket.send();
    }
  }

  private void open() {
    state = State.OPEN;
    socket.receiving(true);
    acceptor.completed(this, mailbox);
    decrypt();
    if (inputEnded) {
      inputEnded();
    } else if (hungUp) {
      hungUp();
    }
  }

  private void decrypt() {
    try {
      if (state == State.OPEN && !records.decrypt(client())) {
        // No data follows close_notify, even if the socket stays open.
        socket.receiving(false);
        inputEnded();
      }
    } catch (SSLException | RuntimeException e) {
      fail(HandshakeFailures.reason(e));
    }
  }

  private Endpoint client() {
    return Objects.requireNonNull(client);
  }

  private void fail(String reason) {
    acceptor.failures.report(socket(), reason);
    close();
  }

  // Endpoint methods, called by the socket.

  @Override
  public void received(long address, int bytes) {
    if (state == State.CLOSING || inputEnded) {
      return;
    }
    try {
      records.append(address, bytes);
    } catch (SSLException | RuntimeException | Error e) {
      fail(HandshakeFailures.reason(e));
      return;
    }
    if (state == State.HANDSHAKE) {
      inputForStep = true;
      continueHandshake();
    } else {
      decrypt();
      if (records.hasOutput()) {
        socket.send();
      }
    }
  }

  @Override
  public void hungUp() {
    hungUp = true;
    if (client != null) {
      client.hungUp();
    }
  }

  @Override
  public void inputEnded() {
    inputEnded = true;
    if (client != null) {
      client.inputEnded();
    }
    continueHandshake();
  }

  @Override
  public void unsent(Spans into) {
    if (stepRunning) {
      return;
    }
    if (state == State.OPEN && !records.hasOutput()) {
      try {
        plaintextInFlight = records.encrypt(client());
      } catch (SSLException | RuntimeException | Error e) {
        LOG.debug("Closing the connection of {}: {}", socket().remote(), e.toString());
        state = State.CLOSING;
        socket.close();
        return;
      }
    }
    records.listOutput(into);
  }

  @Override
  public void sent(long bytes) {
    records.sent((int) bytes);
    if (records.hasOutput()) {
      return;
    }
    int plaintext = plaintextInFlight;
    plaintextInFlight = 0;
    if (plaintext > 0) {
      client().sent(plaintext);
    }
    continueHandshake();
  }

  @Override
  public void closed() {
    state = State.CLOSED;
    if (!stepRunning || Objects.requireNonNull(lastStep).cancel()) {
      records.release();
    }
    if (client == null) {
      acceptor.abandoned(this);
    } else {
      client.closed();
    }
  }

  // Link methods, called by the client.

  @Override
  public AcceptedSocket socket() {
    return socket.socket();
  }

  @Override
  public void begin(Endpoint endpoint) {
    client = endpoint;
  }

  @Override
  public void receiving(boolean wanted) {
    socket.receiving(wanted && !inputEnded);
  }

  @Override
  public void send() {
    socket.send();
  }

  @Override
  public OptionalInt duplicateDescriptor() {
    return OptionalInt.empty();
  }

  @Override
  public void close() {
    if (state == State.HANDSHAKE || state == State.OPEN) {
      state = State.CLOSING;
      if (!stepRunning) {
        records.closeOutbound();
        socket.send();
      }
      socket.close();
    }
  }
}
