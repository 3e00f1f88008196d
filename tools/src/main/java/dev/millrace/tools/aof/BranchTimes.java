package dev.millrace.tools.aof;

import dev.millrace.aof.BackupIndex;
import dev.millrace.aof.OffsetTime;
import dev.millrace.aof.TimeMark;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.persistence.WriteTimesFile;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Translates between the times and the offsets of a {@link Branch}. A backup's times are read an
 * index at a time, so that months of them take no memory.
 *
 * <p>Owned by: one thread.
 */
public final class BranchTimes {
  /** Two marks this close tell to the second when the writes between them happened. */
  static final long KNOWN_MILLIS = 1250;

  /** A ledger's checkpoints are thinned to this fraction of their age. */
  private static final long LEDGER_PARTS = 256;

  /** A period in which writes happened at unknown times. */
  public record Gap(TimeMark from, TimeMark to) {}

  private final Branch branch;

  BranchTimes(Branch branch) {
    this.branch = branch;
  }

  /** The marks from {@code offset} on, in order. */
  Iterator<TimeMark> from(long offset) throws IOException {
    Stream<TimeMark> all =
        branch.kind() == Branch.Kind.BACKUP
            ? branch.segments().stream().flatMap(segment -> marksOf(segment).stream())
            : marksOfServer().stream();
    return all.filter(mark -> mark.offset() >= offset && mark.offset() <= branch.end()).iterator();
  }

  private List<TimeMark> marksOf(Branch.Segment segment) {
    try {
      return BackupIndex.read(branch.log().store(), segment.fileName()).marks();
    } catch (IOException e) {
      // The branch reports that index as a problem; its times are unknown.
      return List.of();
    }
  }

  private List<TimeMark> marksOfServer() throws IOException {
    List<TimeMark> exact = new WriteTimesFile(branch.path()).read(0, Integer.MAX_VALUE);
    List<TimeMark> marks =
        marksOfLedger(exact.isEmpty() ? Long.MAX_VALUE : exact.getFirst().offset());
    marks.addAll(exact);
    marks.removeIf(mark -> mark.offset() > branch.end());
    if (!exact.isEmpty() && !marks.isEmpty() && marks.getLast().offset() < branch.end()) {
      // The last burst of writes is under way, or a crash ended it.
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

  /** For what an earlier release wrote. A master added a checkpoint within a second of a write. */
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
          time.millis() - Math.max(1000, (known.getLast().millis() - time.millis()) / LEDGER_PARTS);
      if (origin == TimeMark.Origin.MASTER
          && !marks.isEmpty()
          && earliest > marks.getLast().millis()) {
        marks.add(new TimeMark(marks.getLast().offset(), earliest, origin));
      }
      marks.add(new TimeMark(time.offset(), time.millis(), origin));
    }
    return marks;
  }

  /** The first mark that can be restored; null when there is none. */
  public @Nullable TimeMark first() throws IOException {
    Iterator<TimeMark> marks = from(branch.start());
    return marks.hasNext() ? marks.next() : null;
  }

  /** The last mark at or before an offset; null when there is none. */
  public @Nullable TimeMark lastUpTo(long offset) throws IOException {
    TimeMark last = null;
    for (Iterator<TimeMark> marks = from(0); marks.hasNext(); ) {
      TimeMark mark = marks.next();
      if (mark.offset() > offset) {
        break;
      }
      last = mark;
    }
    return last;
  }

  /**
   * Where the stream was at a time, to the second.
   *
   * @param isNewest whether no later branch exists
   * @throws IOException when that is not known
   */
  TimeMark at(long millis, boolean isNewest) throws IOException {
    TimeMark before = null;
    for (Iterator<TimeMark> marks = from(branch.start()); marks.hasNext(); ) {
      TimeMark next = marks.next();
      if (next.millis() > millis) {
        if (before == null) {
          throw new IOException("the AOF has no timestamp before " + Moment.of(next.millis()));
        }
        if (isGap(before, next)) {
          throw new IOException(
              "the times of the writes between "
                  + Moment.of(before.millis())
                  + " (offset "
                  + before.offset()
                  + ") and "
                  + Moment.of(next.millis())
                  + " (offset "
                  + next.offset()
                  + ") are not known. Choose a time outside that period, or an offset; `millrace history` lists a key's offsets");
        }
        return before.offset() == next.offset() || next.millis() - before.millis() > KNOWN_MILLIS
            ? new TimeMark(before.offset(), millis, before.origin())
            : before;
      }
      before = next;
    }
    if (before == null) {
      throw new IOException("the AOF has no timestamps; restore to an offset");
    }
    // A master's own AOF lacks nothing that happened later. A backup or a replica may.
    boolean isComplete =
        isNewest
            && branch.kind() == Branch.Kind.AOF
            && before.origin() == TimeMark.Origin.MASTER
            && branch.missingEnd().isEmpty();
    if (!isComplete && millis / 1000 > before.millis() / 1000) {
      throw new IOException(
          Moment.of(millis)
              + (isNewest ? " is after the end of the backup" : " is in a gap of the backup")
              + ": "
              + branch.path()
              + " ends at "
              + Moment.of(before.millis())
              + " (offset "
              + before.offset()
              + "). `millrace backup status` lists the times covered");
    }
    return before;
  }

  /** The periods inside the branch to which a restore by time is not possible. */
  public List<Gap> gaps() throws IOException {
    List<Gap> gaps = new ArrayList<>();
    TimeMark before = null;
    for (Iterator<TimeMark> marks = from(branch.start()); marks.hasNext(); ) {
      TimeMark next = marks.next();
      if (before != null && isGap(before, next)) {
        gaps.add(new Gap(before, next));
      }
      before = next;
    }
    return gaps;
  }

  private boolean isGap(TimeMark before, TimeMark next) throws IOException {
    if (before.offset() == next.offset() || next.millis() - before.millis() <= KNOWN_MILLIS) {
      return false;
    }
    long[] neutralBytes = {0};
    branch.read(
        before.offset(),
        next.offset(),
        (start, bytes) -> {
          StreamCursor command = new StreamCursor(bytes);
          while (command.next()
              && (command.isNamed("ping")
                  || command.isNamed("select")
                  || command.isNamed("replconf")
                  || command.isNamed("publish"))) {
            neutralBytes[0] += command.end() - command.start();
          }
        });
    return neutralBytes[0] < next.offset() - before.offset();
  }
}
