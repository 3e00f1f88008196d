package dev.millrace.aof.check;

import dev.millrace.aof.directory.LogFiles;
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
 * The newest AOF segments, which the manifest does not list yet. The server writes to a new segment
 * at once, but {@code LogSyncer} lists it only after fsyncing the previous segment.
 *
 * <p>After a process crash, these segments are a valid part of the AOF. After a power cut, a
 * segment may be torn. Recovery then discards all segments after the torn one, which is safe
 * because none of their data counted as durable.
 *
 * @param unsealed the manifest's last segment and all newer segments; empty if there are no newer
 *     segments
 */
public record ProvisionalSegments(List<SegmentName> unsealed) {
  public static ProvisionalSegments of(LogFiles files, @Nullable Manifest listed) {
    List<SegmentName> all = files.segments();
    int last =
        listed == null || listed.segments().isEmpty()
            ? -1
            : all.indexOf(listed.segments().getLast().segment());
    return new ProvisionalSegments(
        last < 0 || last == all.size() - 1 ? List.of() : all.subList(last, all.size()));
  }

  public boolean isNone() {
    return unsealed.isEmpty();
  }

  /**
   * Returns the segments that follow the first torn or missing segment, oldest first. Only checks
   * the segments that were not fully fsynced, according to the ledger. A crash cannot tear an
   * fsynced segment, so a defect in one must be treated as corruption instead.
   */
  public List<SegmentName> afterTorn(SegmentStore store, StreamScanner scanner, LedgerState state)
      throws IOException {
    for (int next = 1; next < unsealed.size(); next++) {
      long end = unsealed.get(next).startOffset();
      if (end > state.durable() && !isIntact(store, scanner, state, unsealed.get(next - 1), end)) {
        return unsealed.subList(next, unsealed.size());
      }
    }
    return List.of();
  }

  private static boolean isIntact(
      SegmentStore store, StreamScanner scanner, LedgerState state, SegmentName name, long end)
      throws IOException {
    try (SegmentFile file = store.openToRead(name.fileName())) {
      if (name.startOffset() + file.size() != end) {
        return false;
      }
    }
    try {
      SegmentCheck.read(store, new SegmentChain.Link(name, end), scanner, false)
          .requireIntact(state, scanner);
      return true;
    } catch (LogDamagedException torn) {
      return false;
    }
  }
}
