package dev.millrace.aof;

import dev.millrace.aof.format.OffsetTime;
import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.resync.ResyncDecision;
import dev.millrace.aof.resync.ResyncEnd;
import dev.millrace.aof.resync.ResyncEntry;
import java.io.IOException;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Access to the ledger's resync records and write times, for operators and delayed replicas. Owned
 * by: no thread; does I/O, so the executor must not call it while serving clients.
 */
public final class LogNotes {
  private final Ledger ledger;
  private final LongSupplier clockMillis;
  private final long openedAtOffset;

  LogNotes(Ledger ledger, LongSupplier clockMillis, long openedAtOffset) {
    this.openedAtOffset = openedAtOffset;
    this.ledger = ledger;
    this.clockMillis = clockMillis;
  }

  /** Adds a resync decision; the executor sends it to the journal. */
  public void record(ResyncDecision decision) {
    ledger.append(new LedgerRecord.Resync(clockMillis.getAsLong(), decision));
  }

  /** Records the outcome of a resync. */
  public void record(ResyncEnd end) {
    ledger.append(new LedgerRecord.ResyncEnded(clockMillis.getAsLong(), end));
  }

  /**
   * The resync decisions that the ledger held when it was opened, oldest first. Waits until it is
   * open.
   *
   * @throws IOException when it cannot be read
   */
  public List<ResyncEntry> resyncs() throws IOException {
    return ResyncEntry.of(ledger.records());
  }

  /**
   * Returns the write times of offsets written before the AOF was opened, sorted by offset. Offsets
   * past the last entry were written later. Waits until the ledger is open.
   *
   * @throws IOException if the ledger cannot be read
   */
  public List<OffsetTime> times() throws IOException {
    // The records date from when the ledger was opened, so they miss any later truncation.
    return OffsetTime.of(ledger.records()).stream()
        .filter(time -> time.offset() <= openedAtOffset)
        .toList();
  }

  /**
   * Waits until the ledger is fsynced, so that the current replication ID survives a crash. On a
   * full disk it only warns.
   */
  public void sync() throws IOException {
    ledger.syncWhereThereIsRoom();
  }
}
