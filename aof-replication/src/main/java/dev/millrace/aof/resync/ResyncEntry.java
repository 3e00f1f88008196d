package dev.millrace.aof.resync;

import dev.millrace.aof.ledger.LedgerRecord;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A past resync as recorded in the ledger: the decision, and how the resync ended.
 *
 * @param millis time of the decision, in milliseconds since the epoch
 * @param end null if the ledger does not say how the resync ended
 */
public record ResyncEntry(long millis, ResyncDecision decision, @Nullable ResyncEnd end) {
  /** Extracts the entries from ledger records, oldest first. */
  public static List<ResyncEntry> of(List<LedgerRecord> records) {
    List<ResyncEntry> entries = new ArrayList<>();
    for (LedgerRecord record : records) {
      if (record instanceof LedgerRecord.Resync decided) {
        entries.add(new ResyncEntry(decided.millis(), decided.decision(), null));
      } else if (record instanceof LedgerRecord.ResyncEnded ended) {
        end(entries, ended.end());
      }
    }
    return entries;
  }

  private static void end(List<ResyncEntry> entries, ResyncEnd end) {
    for (int i = entries.size() - 1; i >= 0; i--) {
      ResyncEntry entry = entries.get(i);
      if (entry.end == null
          && (entry.decision.link().equals(end.replica())
              || entry.decision.replica().equals(end.replica()))) {
        entries.set(i, new ResyncEntry(entry.millis, entry.decision, end));
        return;
      }
    }
  }
}
