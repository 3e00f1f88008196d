package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.ClientScheduler;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.RunState;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.net.Connection.Wait;
import java.util.Objects;
import java.util.function.LongSupplier;

/**
 * Pauses a client that has too many unread replies (law L7).
 *
 * <p>Also tells each connection why its requests are waiting, so that the connection can decide
 * whether to keep reading. A pipelining client may read no reply until it has sent all requests. If
 * the server stopped reading too, each side would wait for the other forever.
 *
 * <p>Owned by: executor thread.
 */
final class FlowControl {
  private final RequestRing ring;
  private final Clients clients;
  private final OutputBound output;
  private final LongSupplier clockMillis;

  FlowControl(RequestRing ring, Clients clients, OutputBound output, LongSupplier clockMillis) {
    this.ring = ring;
    this.clients = clients;
    this.output = output;
    this.clockMillis = clockMillis;
  }

  /**
   * Whether to stop running the client's commands, because the client has too many unread replies
   * or is being closed.
   */
  boolean mustPause(Client client) {
    Connection connection = client.connection();
    if (connection == null
        || client.reply().bytesPending() + connection.bytesOutstanding() <= output.thresholdBytes()
        || !output.mustPause(client)) {
      return false;
    }
    if (!client.isClosing()) {
      ClientScheduler scheduler = clients.scheduler();
      scheduler.suspend(client, RunState.UNREAD_REPLIES);
      connection.whenBelow(
          output.thresholdBytes() / 2,
          () -> ring.submit(() -> scheduler.release(client, RunState.UNREAD_REPLIES)));
    }
    return true;
  }

  /** Applies the output limits, and tells the connection what the client is waiting for. */
  void beforeSend(Client client) {
    if (client.waitingBytes() > output.thresholdBytes()) {
      boolean _ = output.mustPause(client);
    }
    Connection connection = client.connection();
    if (connection != null) {
      connection.waitFor(waitOf(client));
    }
  }

  private Wait waitOf(Client client) {
    return switch (client.runState()) {
      case BLOCKED ->
          Objects.requireNonNull(client.blocker()).isOpenEnded() ? Wait.EVENT : Wait.SERVER;
      case UNREAD_REPLIES -> Wait.READER;
      // A pause has several causes. A server-wide pause, such as CLIENT PAUSE, is reported as
      // EVENT.
      // A wait for the disk or a migration is reported as SERVER.
      case PAUSED -> clients.pauses().isPaused(clockMillis.getAsLong()) ? Wait.EVENT : Wait.SERVER;
      case IDLE, DEFERRED, RUNNING, PREPARING, RELEASED, FINISHED, UNBLOCKED, DISCONNECTED ->
          Wait.SERVER;
    };
  }
}
