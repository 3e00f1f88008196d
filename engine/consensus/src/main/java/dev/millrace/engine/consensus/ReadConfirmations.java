package dev.millrace.engine.consensus;

import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.consensus.member.Message;
import dev.millrace.engine.consensus.member.Verdict;
import dev.millrace.engine.plugin.PluginContext;
import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection on which a follower asks the leader to confirm that its reads are up to date. The
 * caller sends one request at a time, and closes the connection to cancel a request.
 *
 * <p>Owned by: the thread {@code consensus-reads}; any thread may call {@link #ask} and {@link
 * #close}.
 */
final class ReadConfirmations implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReadConfirmations.class);

  private record Request(Message message, Consumer<Verdict> then) {}

  private final PluginContext server;
  private final String address;
  private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>();
  private final Thread thread;
  private volatile boolean isClosed;
  private volatile @Nullable VoterConnection connection;

  /** Starts the sending thread. The connection is opened on the first request. */
  ReadConfirmations(PluginContext server, String address) {
    this.server = server;
    this.address = address;
    thread = server.machine().environment().newThread("consensus-reads", this::run);
    thread.start();
  }

  String address() {
    return address;
  }

  /** Sends a request; {@code then} is called on the executor thread. */
  void ask(Message message, Consumer<Verdict> then) {
    requests.add(new Request(message, then));
  }

  private void run() {
    try {
      while (!isClosed) {
        Request request = requests.take();
        boolean wasOpen = connection != null;
        Verdict first = deliver(request.message);
        // Retry once on a new connection, because the leader may have closed the old one while it
        // was idle.
        Verdict verdict =
            first == Verdict.UNREACHABLE && wasOpen ? deliver(request.message) : first;
        server.executor().execute(() -> request.then.accept(verdict));
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    } finally {
      disconnect();
    }
  }

  private Verdict deliver(Message message) {
    ReplicaOf leader = ReplicaOf.parse(address);
    try {
      VoterConnection open = connection;
      if (open == null && leader != null && !isClosed) {
        open = VoterConnection.to(leader, server);
        open.waitUntilClosed();
        connection = open;
      }
      return open == null || isClosed ? Verdict.UNREACHABLE : PeerClient.ask(open, message);
    } catch (IOException e) {
      LOG.debug("Cannot have reads confirmed by {}: {}", address, e.toString());
      disconnect();
      return Verdict.UNREACHABLE;
    }
  }

  private void disconnect() {
    VoterConnection open = connection;
    connection = null;
    if (open != null) {
      try {
        open.close();
      } catch (IOException e) {
        LOG.debug("Closing the connection for reads to {}: {}", address, e.toString());
      }
    }
  }

  @Override
  public void close() {
    isClosed = true;
    thread.interrupt();
    disconnect();
  }
}
