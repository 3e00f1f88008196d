package dev.millrace.engine.pubsub;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.LargestOutput;
import dev.millrace.engine.config.OutputBufferLimits;
import dev.millrace.engine.memory.HeapShare;
import dev.millrace.engine.memory.MachineMemory;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.pipeline.OutputBound;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers push messages and closes clients that do not read. A client's pending messages and
 * replies are bounded by {@code client-output-buffer-limit} (law L7).
 *
 * <p>By default the {@code normal} client class has no limit, and Redis lets its output grow.
 * Millrace instead pauses such a client's commands at {@link #UNREAD_BYTES_MAX}. Push messages
 * (MONITOR, invalidations) cannot be paused, so the client is closed if one arrives while more than
 * {@link #NORMAL_BYTES_MAX} are unread, besides its {@link LargestOutput}. The client is also
 * closed if a single reply reaches {@link #REPLY_BYTES_MAX}.
 *
 * <p>Owned by: executor thread.
 */
public final class Outbox implements OutputBound {
  /**
   * The limit on pending push messages when {@code client-output-buffer-limit} sets no hard limit.
   */
  public static final long NORMAL_BYTES_MAX = 64L << 20;

  /**
   * A client's commands are paused at this much unread output. Applies only if no hard limit is
   * configured.
   */
  public static final long UNREAD_BYTES_MAX = 64L << 20;

  /**
   * The maximum size of one reply when no limit is configured: a quarter of the machine's memory,
   * but at least 1 GiB.
   */
  public static final long REPLY_BYTES_MAX = Math.max(1L << 30, MachineMemory.totalBytes() / 4);

  /** The output limit for an unauthenticated client: a few buffers of error replies. */
  public static final long UNAUTHENTICATED_BYTES_MAX = 64 << 10;

  private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);

  private final Clients clients;
  private final Supplier<OutputBufferLimits> limits;
  private Supplier<@Nullable Client> running = () -> null;

  /** The client whose output is growing by a message, and so not by a reply. */
  private @Nullable Client receiver;

  private long closed;
  private long thresholdBytes = UNREAD_BYTES_MAX;

  public Outbox(Clients clients, Supplier<OutputBufferLimits> limits) {
    this.clients = clients;
    this.limits = limits;
    limitsChanged();
  }

  /** Reloads the limits after a configuration change. */
  public void limitsChanged() {
    OutputBufferLimits all = limits.get();
    thresholdBytes = Math.min(UNREAD_BYTES_MAX, Math.min(orMax(all.normal()), orMax(all.pubsub())));
  }

  private static long orMax(OutputBufferLimits.Limit limit) {
    return limit.hardBytes() == 0 ? Long.MAX_VALUE : limit.hardBytes();
  }

  @Override
  public long thresholdBytes() {
    return thresholdBytes;
  }

  @Override
  public boolean mustPause(Client client) {
    OutputBufferLimits.Limit limit = limitFor(client);
    if (limit.hardBytes() == 0) {
      return client.waitingBytes() > UNREAD_BYTES_MAX;
    }
    return !client.isReplica() && !admits(client, limit.hardBytes());
  }

  /**
   * Checks the output limit while a reply is being written. If the client is over the limit, closes
   * it and returns false.
   */
  public boolean admitsReply(Client client) {
    if (client != receiver) {
      client.largestOutput().add(client.reply().bytesPending());
    }
    long hard = limitFor(client).hardBytes();
    return client.isReplica() || admits(client, hard == 0 ? REPLY_BYTES_MAX : hard);
  }

  private boolean admits(Client client, long bytesMax) {
    Connection connection = client.connection();
    if (connection == null || client.waitingBytes() <= bytesMax) {
      return true;
    }
    close(client, connection);
    return false;
  }

  /** Sends bytes that are already RESP-encoded. */
  public void send(Client client, long address, long bytes) {
    send(client, address, bytes, address, 0);
  }

  /** Sends RESP-encoded bytes given in two parts. */
  public void send(Client client, long head, long headBytes, long tail, long tailBytes) {
    // If the client's replies are being suppressed, defer the message. Otherwise it would be
    // discarded together with the current reply.
    write(client, head, headBytes, tail, tailBytes, client.dropsReplies());
  }

  /**
   * Tells this class which client's command is running. A message published to that client is then
   * deferred until {@link #unitEnded}, so that it does not land inside the command's reply.
   */
  void deferMessagesTo(Supplier<@Nullable Client> runningClient) {
    running = runningClient;
  }

  /**
   * Sends a published message. May defer the message, so that it does not land inside the client's
   * current reply.
   */
  void sendMessage(Client client, long head, long headBytes, long tail, long tailBytes) {
    write(client, head, headBytes, tail, tailBytes, defers(client, headBytes + tailBytes));
  }

  /** Sends a message whose last element is shared. */
  void sendMessage(Client client, Frame head, Frame channel, SharedMessage message) {
    long bytes = head.bytes() + channel.bytes() + message.bytes();
    if (defers(client, bytes) && (client.isRunning() || HeapShare.fits(bytes))) {
      try (Frame tail = new Frame()) {
        tail.raw(channel.address(), channel.bytes()).bulk(message.address(), message.bytes());
        write(client, head.address(), head.bytes(), tail.address(), tail.bytes(), true);
      }
      return;
    }
    if (!beginMessage(client)) {
      return;
    }
    if (client.dropsReplies()) {
      // It runs no command, so nothing will be discarded.
      client.flushDeferredMessages();
    }
    client.reply().raw(head.address(), head.bytes());
    client.reply().raw(channel.address(), channel.bytes());
    message.writeTo(client.reply());
    client.largestOutput().addShared(message.number(), bytes);
    endMessage(client);
  }

  /** Whether a message of this size would wait until the client's command has ended. */
  private boolean defers(Client client, long bytes) {
    // Deferred messages are stored on the Java heap, so defer only if the heap has room.
    return client.dropsReplies()
        || (client == running.get() && HeapShare.fits(client.waitingBytes() + bytes));
  }

  /** Whether the client's unread output exceeds half of the lowest limit that would close it. */
  boolean isHalfFull(Client client) {
    OutputBufferLimits.Limit limit = limitFor(client);
    long hard = limit.hardBytes() == 0 ? NORMAL_BYTES_MAX : limit.hardBytes();
    long lowest = limit.softBytes() == 0 ? hard : Math.min(hard, limit.softBytes());
    return client.waitingBytes() > lowest / 2;
  }

  /** Sends a client's deferred messages after its command, transaction or script has replied. */
  public void unitEnded(Client client) {
    if (!client.dropsReplies()) {
      client.flushDeferredMessages();
    }
  }

  private void write(
      Client client, long head, long headBytes, long tail, long tailBytes, boolean deferred) {
    if (!beginMessage(client)) {
      return;
    }
    if (deferred) {
      client.deferMessage(head, headBytes);
      client.deferMessage(tail, tailBytes);
    } else {
      client.reply().raw(head, headBytes);
      client.reply().raw(tail, tailBytes);
    }
    client.largestOutput().add(headBytes + tailBytes);
    endMessage(client);
  }

  /** Whether the client takes another message. Closes it if it has left too many unread. */
  private boolean beginMessage(Client client) {
    if (client.isClosing() || client.isReplica()) {
      // Drop the message. A replica must receive nothing but the replication stream (law L1).
      return false;
    }
    Connection connection = client.connection();
    if (connection != null
        && limitFor(client).hardBytes() == 0
        && client.largestOutput().besides(client.waitingBytes()) > NORMAL_BYTES_MAX) {
      close(client, connection);
      return false;
    }
    receiver = client;
    return true;
  }

  private void endMessage(Client client) {
    receiver = null;
    client.unsent().gotMessage(true);
    clients.wrote(client);
    long hard = limitFor(client).hardBytes();
    if (hard != 0 && !client.isClosing()) {
      boolean _ = admits(client, hard);
    }
  }

  /**
   * Closes the clients that are over their hard limit, or have been over their soft limit for too
   * long; called once a second.
   */
  public void closeSlow(long nowMillis) {
    for (Client client : clients.all()) {
      Connection connection = client.connection();
      if (connection == null || client.isReplica() || client.isClosing()) {
        continue;
      }
      OutputBufferLimits.Limit limit = limitFor(client);
      long hard = connection.restricted() ? UNAUTHENTICATED_BYTES_MAX : limit.hardBytes();
      if (hard != 0 && !admits(client, hard)) {
        continue;
      }
      boolean over = limit.softBytes() > 0 && client.waitingBytes() > limit.softBytes();
      if (!over) {
        client.overSoftLimitSince(0);
      } else if (client.overSoftLimitSince() == 0) {
        client.overSoftLimitSince(nowMillis);
      } else if (nowMillis - client.overSoftLimitSince()
          > TimeUnit.SECONDS.toMillis(limit.softSeconds())) {
        close(client, connection);
      }
    }
  }

  /** The number of clients closed for exceeding output limits. */
  public long closedCount() {
    return closed;
  }

  private OutputBufferLimits.Limit limitFor(Client client) {
    OutputBufferLimits all = limits.get();
    return client.isSubscriber() ? all.pubsub() : all.normal();
  }

  private void close(Client client, Connection connection) {
    closed++;
    LOG.warn(
        "Client id={} addr={} closed for overcoming of output buffer limits: {} bytes pending",
        client.id(),
        connection.remoteAddress(),
        client.waitingBytes());
    client.closeAfterReply();
    client.reply().drop();
    connection.close();
  }
}
