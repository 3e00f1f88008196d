package dev.millrace.aof;

import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.StreamScanner;
import dev.millrace.aof.integrity.LogDamagedException;
import dev.millrace.aof.ledger.LedgerState;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The segments after the last one in the manifest. The journal writes to them before their
 * predecessor is fsynced ({@link LogSyncer}). After a process crash they are a valid part of the
 * AOF. After a power cut the predecessor may be torn; they then belong to the torn tail, and none
 * of their data was durable.
 *
 * @param unsealed the last listed segment and its successors; empty if it has no successor
 */
record ProvisionalSegments(List<SegmentName> unsealed) {
  static ProvisionalSegments of(LogFiles files, @Nullable Manifest listed) {
    List<SegmentName> all = files.segments();
    int last =
        listed == null || listed.segments().isEmpty()
            ? -1
            : all.indexOf(listed.segments().getLast().segment());
    return new ProvisionalSegments(
        last < 0 || last == all.size() - 1 ? List.of() : all.subList(last, all.size()));
  }

  boolean isNone() {
    return unsealed.isEmpty();
  }

  /**
   * Returns the segments after a torn or missing one, oldest first. A segment that the ledger
   * records as fsynced counts as corrupt rather than torn, and is ignored here.
   */
  List<SegmentName> afterTorn(SegmentStore store, StreamScanner scanner, LedgerState state)
      throws IOException {
    for (int next = 1; next < unsealed.size(); next++) {
      long end = unsealed.get(next).startOffset();
      if (end > state.durable() && !isWhole(store, scanner, state, unsealed.get(next - 1), end)) {
        return unsealed.subList(next, unsealed.size());
      }
    }
    return List.of();
  }

  private static boolean isWhole(
      SegmentStore store, StreamScanner scanner, LedgerState state, SegmentName name, long end)
      throws IOException {
    try (SegmentFile file = store.openToRead(name.fileName())) {
      if (name.startOffset() + file.size() != end) {
        return false;
      }
    }
    try {
      SegmentCheck.read(store, new SegmentChain.Link(name, end), scanner, false)
          .requireWhole(state, scanner);
      return true;
    } catch (LogDamagedException torn) {
      return false;
    }
  }
}
