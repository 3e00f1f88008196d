package dev.millrace.engine.replication.attached;

import dev.millrace.aof.resync.ResyncDecision;
import dev.millrace.aof.resync.ResyncEnd;
import dev.millrace.aof.resync.ResyncEntry;
import dev.millrace.aof.transfer.BaseFile;
import dev.millrace.backlog.Environment;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the most recent resync decisions, including those persisted before a restart. Each entry
 * records the bytes sent and the duration. A resync ends when the replica acknowledges the offset
 * that the master had at the time of the request.
 *
 * <p>Owned by: executor thread; {@link #restore} runs on the thread that starts the server.
 */
public final class ResyncAudit {
  private static final int ENTRIES_MAX = 128;

  /** One resync decision and its outcome. */
  public static final class Entry {
    private final long millis;
    private final ResyncDecision decision;
    private final long startedNanos;
    private final long target;
    private long start;
    private long baseBytes;
    private long skippedBytes;
    private @Nullable ResyncEnd end;

    private Entry(long millis, ResyncDecision decision, long startedNanos, long target) {
      this.millis = millis;
      this.decision = decision;
      this.startedNanos = startedNanos;
      this.target = target;
      this.start = decision.requestedStart();
    }

    /** The time of the decision, in Unix milliseconds. */
    public long millis() {
      return millis;
    }

    public ResyncDecision decision() {
      return decision;
    }

    /**
     * The outcome. Null while the resync is in progress, or if the server restarted before
     * recording it.
     */
    public @Nullable ResyncEnd end() {
      return end;
    }

    /** Whether the resync is still in progress. */
    public boolean isInProgress() {
      return end == null && startedNanos != 0;
    }

    /** Records the base that this full sync sends. */
    public void recordBase(BaseFile base) {
      baseBytes = base.bytesToSend();
      start = base.offset();
    }

    /** Corrects the size of a base that was still growing in {@link #recordBase}. */
    public void recordBaseBytes(long bytes) {
      baseBytes = bytes;
    }

    /** How much of the stream a base that came first has spared the replica from executing. */
    public long skippedBytes() {
      return skippedBytes;
    }

    public void skippedBytes(long bytes) {
      skippedBytes = bytes;
    }
  }

  private final ArrayDeque<Entry> entries = new ArrayDeque<>();
  private final Environment environment;
  private final Consumer<ResyncEnd> ledger;

  /**
   * Starts with no recorded resyncs.
   *
   * @param ledger saves the outcome of each resync in the AOF's metadata
   */
  public ResyncAudit(Environment environment, Consumer<ResyncEnd> ledger) {
    this.environment = environment;
    this.ledger = ledger;
  }

  /**
   * Restores the resyncs that were recorded before the server restarted. Call before any new resync
   * is recorded.
   */
  public void restore(List<ResyncEntry> before) {
    for (ResyncEntry known :
        before.subList(Math.max(0, before.size() - ENTRIES_MAX), before.size())) {
      Entry entry = new Entry(known.millis(), known.decision(), 0, 0);
      entry.end = known.end();
      entries.add(entry);
    }
  }

  /**
   * Records a decision.
   *
   * @param target the current end of the stream, which the replica must reach
   */
  public Entry decided(ResyncDecision decision, long target) {
    if (entries.size() == ENTRIES_MAX) {
      entries.remove();
    }
    // Set the lowest bit, so that the start time is never 0. A start time of 0 marks an entry that
    // was restored after a restart.
    Entry entry =
        new Entry(environment.currentTimeMillis(), decision, environment.nanoTime() | 1, target);
    entries.add(entry);
    return entry;
  }

  /**
   * Handles a replica's ACK. The resync is complete once the replica reaches the offset that the
   * master had when the resync began.
   */
  public void reached(Entry entry, long offset) {
    if (entry.end == null && offset >= entry.target) {
      end(entry, offset, true);
    }
  }

  /**
   * Marks a sync as complete after the RDB was sent to a client that wants nothing else, such as
   * {@code redis-cli --rdb}.
   */
  public void sentDataset(Entry entry) {
    if (entry.end == null) {
      end(entry, entry.start, true);
    }
  }

  /**
   * Records that a resync did not complete, because the replica disconnected.
   *
   * @param offset how far the stream had been sent
   */
  public void lost(Entry entry, long offset) {
    if (entry.end == null) {
      end(entry, offset, false);
    }
  }

  private void end(Entry entry, long offset, boolean complete) {
    long stream = entry.start < 0 ? 0 : Math.max(0, offset - entry.start);
    long micros = (environment.nanoTime() - entry.startedNanos) / 1000;
    ResyncEnd end =
        new ResyncEnd(entry.decision.link(), entry.baseBytes + stream, micros, complete);
    entry.end = end;
    ledger.accept(end);
  }

  /** The number of retained entries. */
  public int size() {
    return entries.size();
  }

  public Iterator<Entry> newestFirst() {
    return entries.descendingIterator();
  }

  /** The newest entry; null if there is none. */
  public @Nullable Entry last() {
    return entries.peekLast();
  }
}
