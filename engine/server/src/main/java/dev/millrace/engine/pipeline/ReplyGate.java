package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.net.RequestBatch;
import dev.millrace.engine.pipeline.CommitOffset.Reads;
import dev.millrace.engine.protocol.ReplyBuffer;
import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends replies, and holds each back until the stream that stood before it is safe: written to the
 * AOF with {@code aof-write-before-reply}, fsynced with {@code appendfsync always}, or committed by
 * several nodes. In the last two cases reads are held too, because they may have seen a write that
 * is not safe. Commands that see no data, such as PING and INFO, never wait for the disk. A
 * follower's linearizable reads wait for its leader's confirmation.
 *
 * <p>One fsync covers whatever was appended while the one before was under way (group commit); the
 * journal wakes the executor after each, and the executor lets go of what it covers.
 *
 * <p>Bounded (L7): a client has at most one finished batch here, and messages within its output
 * limits, for what is held counts as outstanding.
 *
 * <p>Owned by: executor thread.
 */
public final class ReplyGate {
  /** What a reply waits for on this server's disk. */
  public enum Until {
    NOW,
    WRITTEN,
    DURABLE
  }

  private static final class Held {
    long offset;
    long ticket;
    long bytes;
    @Nullable Client client;
    @Nullable ReplyBuffer first;
    @Nullable RequestBatch completes;
    boolean closeAfter;

    /** Set in an entry without a reply, which only holds back those behind it. */
    @Nullable BooleanSupplier isPending;

    boolean mayLeave(long safeOffset, long confirmedTicket) {
      return offset <= safeOffset
          && ticket <= confirmedTicket
          && (isPending == null || !isPending.getAsBoolean());
    }
  }

  private final LongSupplier writtenOffset;
  private final LongSupplier durableOffset;
  private final CommitOffset commit;
  private final ArrayDeque<Held> held = new ArrayDeque<>();
  private final ArrayDeque<Held> spare = new ArrayDeque<>();
  private Until until = Until.NOW;

  /**
   * A gate that is open.
   *
   * @param writtenOffset replication offset up to which the stream survives a crash of the process
   * @param durableOffset replication offset up to which the log is durable
   */
  public ReplyGate(LongSupplier writtenOffset, LongSupplier durableOffset, CommitOffset commit) {
    this.commit = commit;
    this.writtenOffset = writtenOffset;
    this.durableOffset = durableOffset;
  }

  /** Sets what replies wait for, those that are held already included. */
  public void holdUntil(Until value) {
    until = value;
    release();
  }

  /**
   * Holds a client's replies, from this round on, while an effect of its command that the stream
   * does not keep is being stored. The client is not suspended, so this also works in a transaction
   * or a script. Replies that are held later, for any reason, queue behind these.
   *
   * @param isPending may replace the one of this client's previous call, so it must not end earlier
   */
  public void holdWhile(Client client, BooleanSupplier isPending) {
    if (client.connection() == null) {
      return;
    }
    Held entry = held.peekLast();
    // One entry serves a script that calls this a million times (L7).
    if (entry == null || entry.isPending == null || !client.equals(entry.client)) {
      entry = spare.isEmpty() ? new Held() : spare.pop();
      entry.offset = Long.MIN_VALUE;
      entry.ticket = Reads.NO_TICKET;
      entry.bytes = 0;
      entry.closeAfter = false;
      entry.client = client;
      client.repliesHeld(client.repliesHeld() + 1);
      held.add(entry);
    }
    entry.isPending = isPending;
  }

  /**
   * Sends what was replied to {@code client} in this round.
   *
   * @param completes the client's batch when it is done with
   * @param offset replication offset at the end of the round
   */
  void send(Client client, @Nullable RequestBatch completes, long offset) {
    boolean sawData = client.sawData();
    boolean sawKeys = client.sawKeys();
    boolean gotMessage = client.gotMessage();
    client.gotMessage(false);
    // A command that is still waiting may reply in a later round with what it has seen.
    client.sawData(sawData && completes == null);
    Connection connection = client.connection();
    if (connection == null) {
      return;
    }
    long ticket = sawKeys ? commit.reads().ticketFor(offset) : Reads.NO_TICKET;
    if (ticket == Reads.NO_TICKET
        && mayLeave(client, sawData, offset)
        && !(gotMessage && holdsMessage(offset))) {
      client.reply().flush(completes, client.isClosing());
      return;
    }
    Held entry = spare.isEmpty() ? new Held() : spare.pop();
    entry.offset = offset;
    entry.ticket = ticket;
    entry.client = client;
    entry.first = client.reply().take();
    entry.bytes = entry.first == null ? 0 : entry.first.chainMemoryBytes();
    connection.held(entry.bytes);
    client.repliesHeld(client.repliesHeld() + 1);
    entry.completes = completes;
    entry.closeAfter = client.isClosing();
    held.add(entry);
  }

  /** Pub/sub, keyspace events, invalidations and MONITOR wait for the commit on a follower too. */
  private boolean holdsMessage(long offset) {
    return commit.isSynchronous() && offset > commit.releasable();
  }

  private boolean mayLeave(Client client, boolean sawData, long offset) {
    if (client.repliesHeld() > 0) {
      return false;
    }
    if (commit.isSynchronous()) {
      return !sawData || commit.allowsReply(offset);
    }
    return switch (until) {
      case NOW -> true;
      case WRITTEN -> !sawData || client.writtenOffset() <= writtenOffset.getAsLong();
      case DURABLE ->
          !(sawData || client.isSubscriber() || client.isMonitor())
              || offset <= durableOffset.getAsLong();
    };
  }

  /** Sends what is safe by now. */
  void release() {
    if (held.isEmpty()) {
      return;
    }
    long safe = safeOffset();
    long ticket = commit.reads().confirmedTicket();
    for (Held entry = held.peek();
        entry != null && entry.mayLeave(safe, ticket);
        entry = held.peek()) {
      held.poll();
      Connection connection = connectionOf(entry);
      connection.held(-entry.bytes);
      connection.send(entry.first, entry.completes, entry.closeAfter);
      forget(entry);
    }
  }

  private long safeOffset() {
    if (commit.isSynchronous()) {
      return commit.releasable();
    }
    return switch (until) {
      case NOW -> Long.MAX_VALUE;
      case WRITTEN -> writtenOffset.getAsLong();
      case DURABLE -> durableOffset.getAsLong();
    };
  }

  /**
   * Answers an error in the place of all that is held, and closes those connections: what they
   * asked for was done here, and nobody knows whether it stays.
   */
  public void giveUp(String error) {
    release();
    for (Held entry = held.poll(); entry != null; entry = held.poll()) {
      Client client = clientOf(entry);
      connectionOf(entry).held(-entry.bytes);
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
      forget(entry);
    }
  }

  private void forget(Held entry) {
    Client client = clientOf(entry);
    client.repliesHeld(client.repliesHeld() - 1);
    entry.client = null;
    entry.first = null;
    entry.completes = null;
    entry.isPending = null;
    spare.push(entry);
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
