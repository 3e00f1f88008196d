package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.net.HeldReplies;
import java.util.function.LongSupplier;

/**
 * Keeps Redis's order for a write: the AOF, then the sockets of the replicas that keep up, then the
 * reply ({@code aof-write-before-reply}, decision 0027). A reply that only shows a write follows
 * the AOF alone, within the limits of {@link ReadHold}.
 *
 * <p>Owned by: executor thread; any thread may call {@link #advanced} and {@link #isWaitingForAof}.
 */
public final class ReplyOrder {
  /** The AOF that a write reaches first. */
  public interface Aof {
    /** Whether there is an AOF that must have a write before its reply leaves. */
    boolean isAwaited();

    /** The offset up to which the AOF, which must exist, is written. Any thread. */
    long writtenOffset();
  }

  /** The replicas that keep up with the replication stream. */
  public interface Recipients {
    /**
     * The offset up to which the stream was handed to all their sockets; {@link Long#MAX_VALUE} if
     * there is no such replica. Any thread.
     */
    long handedOffset();

    /** Sends them what need not wait for the AOF without delay, because replies are waiting. */
    default void hurry() {}
  }

  /** What the reply to a write waits for. */
  private enum Awaited {
    NOTHING,
    REPLICAS,
    AOF_AND_REPLICAS
  }

  private final PersistenceSettings settings;
  private final Clients clients;
  private final Aof aof;
  private final Runnable wakeJournal;
  private final ReadHold reads;
  private final HeldReplies held;
  private Recipients recipients = () -> Long.MAX_VALUE;

  // Read by the threads that release replies.
  private volatile Awaited awaited = Awaited.NOTHING;

  /** Creates the order for a server without replicas. */
  public ReplyOrder(
      PersistenceSettings settings,
      Clients clients,
      Aof aof,
      Runnable wakeJournal,
      LongSupplier nanoTime) {
    this.settings = settings;
    this.clients = clients;
    this.aof = aof;
    this.wakeJournal = wakeJournal;
    this.reads = new ReadHold(aof::writtenOffset);
    this.held = new HeldReplies(this::reachedOffset, reads, nanoTime);
  }

  /** Sets the replicas' side. Only during startup. */
  public void recipients(Recipients value) {
    recipients = value;
  }

  /** Whether writes go to a replica before they are acknowledged. */
  public boolean hasRecipients() {
    return settings.writesBeforeReply() && recipients.handedOffset() != Long.MAX_VALUE;
  }

  /** Sends the replies that may leave, after a write to the AOF or to a replica's socket. */
  public void advanced() {
    held.release();
  }

  /** Whether replies are held, and the AOF is among what they wait for. Any thread. */
  public boolean isWaitingForAof() {
    return awaited == Awaited.AOF_AND_REPLICAS && !held.isEmpty();
  }

  /**
   * Closes the connections whose writes are still unacknowledged, and returns their number. Their
   * writes have run, so an error would invite a second execution.
   */
  public int disconnectWaiting() {
    held.release();
    int closed = 0;
    for (Client client : clients.all()) {
      Connection connection = client.connection();
      if (connection != null && connection.hasHeldWrite()) {
        connection.close();
        closed++;
      }
    }
    held.release();
    return closed;
  }

  private long reachedOffset() {
    return switch (awaited) {
      case NOTHING -> Long.MAX_VALUE;
      case REPLICAS -> recipients.handedOffset();
      case AOF_AND_REPLICAS -> Math.min(aof.writtenOffset(), recipients.handedOffset());
    };
  }

  /**
   * Decides what replies wait for. Call before they are sent.
   *
   * @param mayHoldReads whether the server's role lets reads wait for the AOF
   */
  void update(boolean mayHoldReads) {
    Awaited next =
        !settings.writesBeforeReply()
            ? Awaited.NOTHING
            : aof.isAwaited() ? Awaited.AOF_AND_REPLICAS : Awaited.REPLICAS;
    // Reads first, or a write could overtake a read of the same connection.
    reads.turn(mayHoldReads && next == Awaited.AOF_AND_REPLICAS);
    if (next != awaited) {
      awaited = next;
    }
  }

  ReadHold reads() {
    return reads;
  }

  boolean holdsReads() {
    return held.hasReads();
  }

  /**
   * Holds a connection's next reply, if necessary.
   *
   * @param ownWrite where its client's write ends; 0 if there was none
   * @param shown where the last write that it shows ends; 0 if there is none
   */
  void beforeReply(Connection connection, long ownWrite, long shown) {
    connection.holdNext(
        held,
        ownWrite > 0 && ownWrite > reachedOffset() ? ownWrite : 0,
        shown > 0 && !reads.mayShow(shown, 0) ? shown : 0);
  }

  /** Called between the replies to a round's writes and the publication of those writes. */
  void publishing() {
    if (isWaitingForAof()) {
      wakeJournal.run();
    }
  }

  /** Called once the replication stream is published. */
  void published() {
    if (held.isEmpty()) {
      return;
    }
    // The journal may have written everything before the replies were added.
    held.release();
    recipients.hurry();
  }
}
