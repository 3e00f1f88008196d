package dev.millrace.tools.restore;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.engine.offline.StreamChanges;
import dev.millrace.engine.offline.StreamKeys;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.aof.StreamRange;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.bucket.Downloads;
import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Counts the restored keys that were written after the restore point. What cannot be read makes the
 * count a lower bound, and never fails the restore, which may have to stop before corrupt data.
 *
 * <p>Owned by: one thread.
 */
final class LaterWrites {
  /** A part of a stream, and the index of its shard's point; negative for a newer shard. */
  private record Part(StreamRange range, int shard) {}

  private final List<RestorePoint> points;
  private final Downloads downloads;
  private final List<Part> parts = new ArrayList<>();
  private @Nullable String unread;
  private long count;

  /** Notes where the streams end now, so that the restore's own writes do not count. */
  LaterWrites(Location location, List<RestorePoint> points, Downloads downloads) {
    this.points = points;
    this.downloads = downloads;
    for (int i = 0; i < points.size(); i++) {
      Branch branch = points.get(i).branch();
      parts.add(new Part(new StreamRange(branch, points.get(i).offset(), branch.end()), i));
    }
    try {
      if (points.getFirst().branch().kind() == Branch.Kind.BACKUP) {
        for (Timeline timeline : location.timelines()) {
          addNewerBranches(timeline);
        }
      }
    } catch (IOException e) {
      unread = FileErrors.of(e);
    }
  }

  private void addNewerBranches(Timeline timeline) throws IOException {
    List<String> shards = points.stream().map(point -> point.branch().shard()).toList();
    int shard = shards.indexOf(timeline.newest().shard());
    for (Branch branch : timeline.branches()) {
      if (shard < 0
          ? beginsLater(branch)
          : branch.identity() > points.get(shard).branch().identity()) {
        long from = Math.max(branch.start(), branch.divergenceOffset());
        parts.add(new Part(new StreamRange(branch, from, branch.end()), shard));
      }
    }
  }

  private boolean beginsLater(Branch branch) throws IOException {
    TimeMark first = branch.times().first();
    return first != null && first.millis() > points.getFirst().millis();
  }

  /**
   * Prints the count, unless it is known to be 0. To count each key once without more memory, this
   * deletes it from {@code keys}.
   */
  void report(
      OwnedKeys keys,
      long restored,
      BiPredicate<RestorePoint, PastKeys.PastKey> isRestored,
      RestoreOutput out) {
    // The keys are restored by now, and the search may take long.
    out.writer().flush();
    long bytes =
        parts.stream().mapToLong(part -> Math.max(0, part.range.to() - part.range.from())).sum();
    try (Work work = Work.begin("looking for later writes", bytes);
        StreamKeys table = new StreamKeys()) {
      // The rest of a backup may be far larger than the work directory.
      downloads.keepOnlyLatest();
      for (Part part : parts) {
        part.range.gaps().forEach(gap -> unread = Branch.describe(gap));
        for (StreamRange run : part.range.runs()) {
          run.readChanges(
              table.commands(), counter(part, keys, restored, isRestored), work::advance);
        }
      }
    } catch (IOException | UncheckedIOException e) {
      unread = FileErrors.of(e);
    }
    unread = count == restored ? null : unread;
    if (count > 0 || unread != null) {
      out.note(
          (unread == null ? "" : "at least ")
              + count
              + " of the chosen keys have later writes in the source, which a restore discards. To"
              + " take back only some commands and keep all other writes, use `millrace undo`"
              + (unread == null ? "" : ". A part of the source was not searched: " + unread));
    }
  }

  private StreamChanges.Visitor counter(
      Part part,
      OwnedKeys keys,
      long restored,
      BiPredicate<RestorePoint, PastKeys.PastKey> isRestored) {
    OwnedKeys.Removal counting = (point, key) -> count += isRestored.test(point, key) ? 1 : 0;
    StreamChanges.KeyVisitor remove =
        (database, address, length) -> keys.remove(database, address, length, counting);
    return new StreamChanges.Visitor() {
      @Override
      public void visit(StreamChanges.Change change) throws IOException {
        if (change.offset() < part.range.from()) {
          return;
        }
        change.forEachKey(remove);
        if (change.namesNoKeys() && part.shard >= 0) {
          keys.removeAll(part.shard, change, counting);
        }
      }

      @Override
      public boolean isDone() {
        return count == restored;
      }
    };
  }
}
