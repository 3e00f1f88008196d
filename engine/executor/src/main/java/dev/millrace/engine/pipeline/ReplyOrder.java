package dev.millrace.engine.pipeline;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.config.PersistenceSettings.WriteBeforeReply;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.net.HeldReplies;
import java.util.concurrent.TimeUnit;

/**
 * Keeps Redis's order for a write: the AOF, then the replicas' sockets, then the reply ({@code
 * aof-write-before-reply}).
 *
 * <p>Replicas are sent only what is in the AOF, so waiting for their sockets gives the whole order.
 * Under {@code auto} that wait must not turn a slow disk into slow replies, so it is suspended
 * while writes take more than {@value #LATE_MILLIS} ms to get there. Only {@code yes} waits for the
 * AOF itself, however long that takes. Under {@code auto} the reply to RESTORE does too ({@link
 * #lacks}).
 *
 * <p>Owned by: executor thread; any thread may call {@link #advanced}.
 */
public final class ReplyOrder {
  static final long LATE_MILLIS = 8;
  private static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(LATE_MILLIS);

  /** How long no write must have been late before replies wait again. */
  static final long RECOVERY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final long NOT_WATCHING = -1;

  /** The AOF that a write reaches first. */
  public interface Aof {
    /** Whether a restart would load the AOF. */
    boolean isReadAtStart();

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

    /** Sends the published stream without delay, because replies are waiting. */
    default void hurry() {}
  }

  private final PersistenceSettings settings;
  private final Environment environment;
  private final Aof aof;
  private final RequestRing requests;
  private final HeldReplies held = new HeldReplies(this::reachedOffset);
  private Recipients recipients = () -> Long.MAX_VALUE;

  // What replies wait for now. Read by the threads that release them.
  private volatile boolean awaitsAof;
  private volatile boolean awaitsRecipients;

  /** Whether the {@link ReplyGate} holds a reply until the next write to the AOF. */
  private volatile boolean isGateWaiting;

  // One write at a time is timed on its way to the sockets.
  private long watchedOffset = NOT_WATCHING;
  private long watchedSinceNanos;
  private long lateNanos;
  private long latestWrite = NOT_WATCHING;

  /** Creates the order for a server without replicas. */
  public ReplyOrder(
      PersistenceSettings settings, Environment environment, Aof aof, RequestRing requests) {
    this.settings = settings;
    this.environment = environment;
    this.aof = aof;
    this.requests = requests;
    this.lateNanos = environment.nanoTime() - RECOVERY_NANOS;
  }

  /** Sets the replicas' side. Only during startup. */
  public void recipients(Recipients value) {
    recipients = value;
  }

  /** Whether writes go to a replica before they are acknowledged, unless they are late. */
  public boolean hasRecipients() {
    return setting() != WriteBeforeReply.NO && recipients.handedOffset() != Long.MAX_VALUE;
  }

  /** Sends the replies that may leave, after a write to the AOF or to a replica's socket. */
  public void advanced() {
    held.release();
    if (isGateWaiting) {
      isGateWaiting = false;
      requests.wake();
    }
  }

  /**
   * Whether the reply to a RESTORE that ends at {@code offset} must still wait for the AOF. If so,
   * the next write to the AOF wakes the executor. The {@link ReplyGate} holds that reply, because
   * here a slow disk would delay the replies of all clients behind it.
   */
  boolean lacks(long offset) {
    if (setting() != WriteBeforeReply.AUTO || !aof.isReadAtStart()) {
      return false;
    }
    // Set first, or a write right after the comparison would wake no thread.
    isGateWaiting = true;
    return offset > aof.writtenOffset();
  }

  private WriteBeforeReply setting() {
    return settings.aofWriteBeforeReply.value();
  }

  private long reachedOffset() {
    return Math.min(
        awaitsAof ? aof.writtenOffset() : Long.MAX_VALUE,
        awaitsRecipients ? recipients.handedOffset() : Long.MAX_VALUE);
  }

  /** Decides what replies wait for. Call before they are sent. */
  void update() {
    boolean isGuaranteed = setting() == WriteBeforeReply.YES;
    boolean file = isGuaranteed && aof.isReadAtStart();
    boolean hasRecipients = hasRecipients();
    if (!hasRecipients || recipients.handedOffset() >= watchedOffset) {
      watchedOffset = NOT_WATCHING;
    }
    boolean sockets = hasRecipients && (isPrompt(environment.nanoTime()) || isGuaranteed);
    if (file != awaitsAof || sockets != awaitsRecipients) {
      awaitsAof = file;
      awaitsRecipients = sockets;
    }
  }

  private boolean isPrompt(long nowNanos) {
    if (watchedOffset != NOT_WATCHING && nowNanos - watchedSinceNanos >= LATE_NANOS) {
      lateNanos = nowNanos;
    }
    return nowNanos - lateNanos >= RECOVERY_NANOS;
  }

  /**
   * Holds a connection's next reply, if necessary, for its client's write that ends at {@code
   * offset}.
   */
  void beforeReply(Connection connection, long offset) {
    latestWrite = Math.max(latestWrite, offset);
    connection.holdNext(held, offset > reachedOffset() ? offset : 0);
  }

  /**
   * Called once the replication stream is published up to {@code end}, after the replies to those
   * writes.
   */
  void published(long end) {
    // A full sync can restart the stream at a lower offset.
    latestWrite = Math.min(latestWrite, end);
    if (watchedOffset == NOT_WATCHING
        && hasRecipients()
        && latestWrite > recipients.handedOffset()) {
      watchedOffset = latestWrite;
      watchedSinceNanos = environment.nanoTime();
    }
    if (!held.isEmpty() || isGateWaiting) {
      recipients.hurry();
      held.release();
    }
  }

  /**
   * The time by which {@link #update} must be called again, or {@code nanos} if that is earlier.
   */
  long nextCheck(long nanos) {
    long due = watchedSinceNanos + LATE_NANOS;
    return watchedOffset != NOT_WATCHING && due - lateNanos > 0 && due - nanos < 0 ? due : nanos;
  }
}
