package dev.millrace.tools.aof;

import dev.millrace.aof.format.OffsetTime;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.recovery.WriteTimesFile;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds out when the offsets of a server's AOF were written. The timestamps come from the AOF's
 * {@code times} file and from its ledger.
 */
record ServerTimes(DirectoryBranch branch) {
  /**
   * A checkpoint's age divided by this number gives the precision of its time. For example, a
   * checkpoint that is 256 minutes old is precise to one minute. Precision drops with age because
   * the ledger merges old checkpoints.
   */
  private static final long CHECKPOINT_AGE_DIVISOR = 256;

  List<TimeMark> marks() throws IOException {
    List<TimeMark> exact = new WriteTimesFile(branch.path()).read(0, Integer.MAX_VALUE);
    List<TimeMark> marks =
        marksOfLedger(exact.isEmpty() ? Long.MAX_VALUE : exact.getFirst().offset());
    marks.addAll(exact);
    marks.removeIf(mark -> mark.offset() > branch.end());
    if (!exact.isEmpty() && !marks.isEmpty() && marks.getLast().offset() < branch.end()) {
      // The last writes have no timestamp, either because the server is still writing or because it
      // crashed. Give them the modification time of the last segment.
      long modified =
          Files.getLastModifiedTime(branch.path().resolve(branch.segments().getLast().fileName()))
              .toMillis();
      marks.add(
          new TimeMark(
              branch.end(),
              Math.max(modified, marks.getLast().millis()),
              marks.getLast().origin()));
    }
    return marks;
  }

  /**
   * Derives timestamps from the ledger's checkpoints. This is needed for data written by earlier
   * Millrace releases, which had no {@code times} file. In those releases, a master wrote a
   * checkpoint within a second of each write.
   */
  private List<TimeMark> marksOfLedger(long upTo) {
    ReplicationHistory history = branch.inspector().history();
    TimeMark.Origin origin =
        history != null && history.idIsOwn() ? TimeMark.Origin.MASTER : TimeMark.Origin.RECEIPT;
    List<OffsetTime> known = branch.inspector().times();
    List<TimeMark> marks = new ArrayList<>();
    for (OffsetTime time : known) {
      if (time.offset() > upTo) {
        break;
      }
      long earliest =
          time.millis()
              - Math.max(1000, (known.getLast().millis() - time.millis()) / CHECKPOINT_AGE_DIVISOR);
      if (origin == TimeMark.Origin.MASTER
          && !marks.isEmpty()
          && earliest > marks.getLast().millis()) {
        marks.add(new TimeMark(marks.getLast().offset(), earliest, origin));
      }
      marks.add(new TimeMark(time.offset(), time.millis(), origin));
    }
    return marks;
  }
}
