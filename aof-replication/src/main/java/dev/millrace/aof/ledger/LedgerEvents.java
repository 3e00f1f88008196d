package dev.millrace.aof.ledger;

import dev.millrace.aof.format.OffsetTime;
import dev.millrace.aof.resync.ResyncDecision;
import dev.millrace.aof.resync.ResyncEnd;
import dev.millrace.aof.resync.ResyncEntry;
import java.io.IOException;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Gives access to two kinds of information in the {@link Ledger}: past resyncs, and the times at
 * which offsets were written. Operators and delayed replicas use this information.
 *
 * <p>Owned by: no thread. The methods do I/O, so the executor must not call them while serving
 * clients.
 */
public final class LedgerEvents {
  private final Ledger ledger;
  private final LongSupplier clockMillis;
  private final long openedAtOffset;

  public LedgerEvents(Ledger ledger, LongSupplier clockMillis, long openedAtOffset) {
    this.openedAtOffset = openedAtOffset;
    this.ledger = ledger;
    this.clockMillis = clockMillis;
  }

  /**
   * Records a resync decision in the ledger. The executor must not call this method; it asks the
   * journal thread to do so.
   */
  public void record(ResyncDecision decision) {
    ledger.append(new LedgerRecord.Resync(clockMillis.getAsLong(), decision));
  }

  /** Records the outcome of a resync. */
  public void record(ResyncEnd end) {
    ledger.append(new LedgerRecord.ResyncEnded(clockMillis.getAsLong(), end));
  }

  /**
   * Returns the resync decisions recorded before the ledger was opened, oldest first. Waits until
   * the ledger is open.
   *
   * @throws IOException if the ledger cannot be read
   */
  public List<ResyncEntry> resyncs() throws IOException {
    return ResyncEntry.of(ledger.records());
  }

  /**
   * Returns the times at which replication offsets were written, sorted by offset. The list covers
   * only the data that existed when the AOF was opened. Any later offset was written no earlier
   * than the last time in the list. Waits until the ledger is open.
   *
   * @throws IOException if the ledger cannot be read
   */
  public List<OffsetTime> times() throws IOException {
    // The ledger was read before recovery truncated any torn tail, so it may mention offsets that
    // no longer exist. Skip those.
    return OffsetTime.of(ledger.records()).stream()
        .filter(time -> time.offset() <= openedAtOffset)
        .toList();
  }

  /**
   * Waits until the ledger is fsynced, so that the current replication ID survives a crash. If the
   * disk is full, logs a warning instead of throwing.
   */
  public void sync() throws IOException {
    ledger.syncUnlessDiskFull();
  }
}
