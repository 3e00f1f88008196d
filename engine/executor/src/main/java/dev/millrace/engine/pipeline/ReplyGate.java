package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.keyspace.RecentChanges;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.net.RequestBatch;
import dev.millrace.engine.pipeline.CommitOffset.Reads;
import dev.millrace.engine.protocol.ReplyBuffer;
import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds each reply until all earlier writes are safe. Depending on the settings, safe means fsynced
 * ({@code appendfsync always}) or committed (synchronous replication). Without voters, a reply then
 * takes its place in the {@link ReplyOrder}.
 *
 * <p>Replies to reads are held too, because they may expose an unsafe write. Commands that read no
 * data, such as PING and INFO, never wait for the disk. On a follower, a linearizable read waits
 * for the leader's confirmation.
 *
 * <p>Writes that arrive during one fsync share the next fsync (group commit). After an fsync, the
 * AOF writer wakes the executor to send the replies.
 *
 * <p>The queue of held replies is bounded (law L7). Each client has at most one finished request
 * batch in the queue, and held push messages count toward the client's output limits.
 *
 * <p>Owned by: executor thread.
 */
public final class ReplyGate {
  private static final class Held {
    long offset = Long.MIN_VALUE;
    long ownWrite;
    long shown;
    long ticket = Reads.NO_TICKET;
    long bytes;
    @Nullable Client client;
    @Nullable ReplyBuffer first;
    @Nullable RequestBatch completes;
    boolean closeAfter;

    /**
     * If not null, this queue entry is a barrier instead of a reply. The replies behind the barrier
     * wait while this condition is true. Set only by {@link ReplyGate#holdWhile}.
     */
    @Nullable BooleanSupplier isPending;

    boolean maySend(long safeOffset, long confirmedTicket) {
      return offset <= safeOffset
          && ticket <= confirmedTicket
          && (isPending == null || !isPending.getAsBoolean());
    }
  }

  private final ReplyOrder order;
  private final ReplicationStream stream;
  private final LongSupplier durableOffset;
  private final CommitOffset commit;
  private final ArrayDeque<Held> held = new ArrayDeque<>();
  private final ArrayDeque<Held> spare = new ArrayDeque<>();
  private boolean awaitsFsync;

  /**
   * Creates a gate that initially does not wait for the disk.
   *
   * @param durableOffset the offset up to which the AOF is fsynced
   */
  public ReplyGate(
      ReplyOrder order, ReplicationStream stream, LongSupplier durableOffset, CommitOffset commit) {
    this.stream = stream;
    this.commit = commit;
    this.order = order;
    this.durableOffset = durableOffset;
  }

  /**
   * Sets whether a write must be fsynced before its reply is sent. The new setting also applies to
   * replies that are already held.
   */
  public void awaitFsync(boolean value) {
    awaitsFsync = value;
    release();
  }

  /**
   * Holds a client's unsent and future replies while a condition is true. This is for commands that
   * are persisted outside the AOF. For example, the reply to FLUSHALL waits for the RDB save.
   *
   * <p>The client keeps running commands, so this also works in a transaction or a script. Held
   * replies of all clients share one FIFO queue, so every reply queued after this call waits too.
   *
   * @param isPending the condition. A second call for the same client may overwrite it, so the
   *     second condition must stay true at least as long as the first.
   */
  public void holdWhile(Client client, BooleanSupplier isPending) {
    if (client.connection() == null) {
      return;
    }
    Held entry = held.peekLast();
    // If this method added the queue's last entry for the same client, reuse that entry. Otherwise
    // a script that runs FLUSHALL in a loop would grow the queue without limit (law L7).
    if (entry == null || entry.isPending == null || !client.equals(entry.client)) {
      entry = new Held();
      entry.client = client;
      client.unsent().hold();
      held.add(entry);
    }
    entry.isPending = isPending;
  }

  /**
   * Sends or holds the replies written to {@code client} in this executor loop iteration.
   *
   * @param completes the client's request batch if all its commands have run; otherwise null
   * @param offset replication offset at the end of the iteration
   */
  void send(Client client, @Nullable RequestBatch completes, long offset) {
    boolean sawData = client.unsent().sawData();
    boolean sawKeys = client.unsent().sawKeys();
    boolean gotMessage = client.unsent().gotMessage();
    if (client.unsent().takeRanWrite() && !commit.isSynchronous()) {
      client.unsent().awaitedOffset(awaitedWrite(client));
    }
    // An offset beyond the end is from before a full sync.
    long ownWrite = client.unsent().awaitedOffset() <= offset ? client.unsent().awaitedOffset() : 0;
    long shown = client.unsent().settleShownOffset(stream.writesEnd());
    client.unsent().gotMessage(false);
    // Remember that the client has read data until its whole request batch has run. A command may
    // read data now, then wait, and reply only in a later executor loop iteration.
    if (completes != null) {
      client.unsent().batchEnded();
    }
    Connection connection = client.connection();
    if (connection == null) {
      return;
    }
    long ticket = sawKeys ? commit.reads().ticketFor(offset) : Reads.NO_TICKET;
    if (ticket == Reads.NO_TICKET
        && maySend(client, sawData, offset)
        && !(gotMessage && holdsMessage(offset))) {
      order.beforeReply(connection, ownWrite, shown);
      client.reply().flush(completes, client.isClosing());
      return;
    }
    Held entry = spare.isEmpty() ? new Held() : spare.pop();
    entry.offset = offset;
    entry.ownWrite = ownWrite;
    entry.shown = shown;
    entry.ticket = ticket;
    entry.client = client;
    entry.first = client.reply().take();
    entry.bytes = entry.first == null ? 0 : entry.first.chainMemoryBytes();
    connection.addHeldBytes(entry.bytes);
    client.unsent().hold();
    entry.completes = completes;
    entry.closeAfter = client.isClosing();
    held.add(entry);
  }

  /**
   * The offset that the reply to a write command waits for. It covers other clients' writes too: a
   * retry that changes nothing, such as a second SADD, acknowledges what the first has done.
   */
  private long awaitedWrite(Client client) {
    long own = client.writtenOffset() <= stream.offset() ? client.writtenOffset() : 0;
    return stream.isFollowing() ? own : Math.max(own, stream.writesEnd());
  }

  /**
   * Whether push messages must be held because {@code offset} is not committed yet. This covers
   * Pub/Sub, keyspace events, invalidations and MONITOR, on both leaders and followers.
   */
  private boolean holdsMessage(long offset) {
    return commit.isSynchronous() && offset > commit.releasable();
  }

  private boolean maySend(Client client, boolean sawData, long offset) {
    if (client.unsent().held() > 0) {
      return false;
    }
    if (commit.isSynchronous()) {
      return !sawData || commit.allowsReply(offset);
    }
    return !awaitsFsync
        || !(sawData || client.isSubscriber() || client.isMonitor())
        || offset <= durableOffset.getAsLong();
  }

  /** Sends held replies in order, and stops at the first one that must still wait. */
  void release() {
    updateOrder();
    if (held.isEmpty()) {
      return;
    }
    long safe = safeOffset();
    long ticket = commit.reads().confirmedTicket();
    for (Held entry = held.peek();
        entry != null && entry.maySend(safe, ticket);
        entry = held.peek()) {
      held.poll();
      Connection connection = connectionOf(entry);
      connection.addHeldBytes(-entry.bytes);
      // A full sync can put the end of the stream before the write.
      long end = stream.offset();
      order.beforeReply(connection, Math.min(entry.ownWrite, end), Math.min(entry.shown, end));
      connection.send(entry.first, entry.completes, entry.closeAfter);
      recycle(entry);
    }
  }

  private void updateOrder() {
    // With voters, this gate has held a read until the commit.
    order.update(!stream.isFollowing() && !commit.isSynchronous());
  }

  /** Call when all changes to the dataset are in the replication stream. */
  void settle(RecentChanges changes) {
    updateOrder();
    order.reads().settle(changes, stream.writesEnd());
  }

  public ReplyOrder order() {
    return order;
  }

  private long safeOffset() {
    if (commit.isSynchronous()) {
      return commit.releasable();
    }
    return awaitsFsync ? durableOffset.getAsLong() : Long.MAX_VALUE;
  }

  /**
   * Replaces all held replies with an error and closes their connections. The commands ran locally,
   * but whether they will be committed is unknown.
   */
  public void failAll(String error) {
    release();
    for (Held entry = held.poll(); entry != null; entry = held.poll()) {
      Client client = clientOf(entry);
      connectionOf(entry).addHeldBytes(-entry.bytes);
      if (entry.first != null) {
        entry.first.discardChain();
      }
      if (!client.isClosing()) {
        ReplyBuffer notSent = client.reply().take();
        if (notSent != null) {
          notSent.discardChain();
        }
        client.reply().error(error);
        client.closeAfterReply();
      }
      client.reply().flush(entry.completes, true);
      recycle(entry);
    }
  }

  private void recycle(Held entry) {
    Client client = clientOf(entry);
    client.unsent().release();
    // Barriers are rare, so they are allocated and never reused.
    if (entry.isPending == null) {
      entry.client = null;
      entry.first = null;
      entry.completes = null;
      spare.push(entry);
    }
  }

  private static Client clientOf(Held entry) {
    Client client = entry.client;
    assert client != null;
    return client;
  }

  private static Connection connectionOf(Held entry) {
    Connection connection = clientOf(entry).connection();
    assert connection != null;
    return connection;
  }
}
