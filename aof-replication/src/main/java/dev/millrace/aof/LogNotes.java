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
 * What the ledger of a log keeps for people and for replicas that apply later. Owned by: no thread;
 * not for the executor while it serves, for it does I/O.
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

  /** Adds what became of a resync. */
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
   * When which part of the stream was written before the log was opened, by offset; what is not
   * told came later than what is. Waits until the ledger is open.
   *
   * @throws IOException when it cannot be read
   */
  public List<OffsetTime> times() throws IOException {
    // The ledger returns what it held when it was opened, without a truncation that came since.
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
