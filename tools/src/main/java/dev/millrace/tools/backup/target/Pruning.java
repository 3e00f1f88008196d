package dev.millrace.tools.backup.target;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.Moment;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/** Applies the retention limits to a backup. */
final class Pruning {
  /** A backup that can be pruned. */
  interface Subject {
    List<? extends Branch> branches() throws IOException;

    long bytes() throws IOException;

    void dropOldestBranch() throws IOException;

    /** Deletes the oldest base snapshot, and the segments up to the next snapshot. */
    void dropOldestBase() throws IOException;
  }

  private Pruning() {}

  /**
   * Deletes the oldest base snapshots and their segments until the retention limits are met. The
   * newest snapshot is always kept.
   */
  static void apply(
      Subject backup, RetentionOptions limits, long nowMillis, Consumer<String> report)
      throws IOException {
    while (limits.hasLimit()) {
      List<? extends Branch> branches = backup.branches();
      Branch oldest = branches.getFirst();
      boolean whole = oldest.bases().size() < 2 || oldest.kind() != Branch.Kind.BACKUP;
      if (whole && branches.size() == 1) {
        return;
      }
      long upTo = whole ? oldest.end() : oldest.bases().get(1).offset();
      // Every time before the next timestamp is restored from what would be deleted.
      TimeMark next = oldest.times().firstFrom(upTo + 1);
      TimeMark newest = next == null ? oldest.times().lastUpTo(upTo) : next;
      long millis = newest == null ? oldest.modifiedMillis() : newest.millis();
      // A branch is the newest copy of the data until the next one begins, however old it is.
      long replacedMillis = whole ? Math.max(millis, branches.get(1).identity()) : millis;
      if (!limits.isExceeded(nowMillis - replacedMillis, backup.bytes())) {
        return;
      }
      if (whole) {
        backup.dropOldestBranch();
      } else {
        backup.dropOldestBase();
      }
      report.accept("pruned the backup up to " + Moment.of(millis) + " (offset " + upTo + ")");
    }
  }
}
