package dev.millrace.tools.backup;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.LiveFiles;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.backup.target.BackupTarget;
import dev.millrace.tools.backup.target.BranchWriter;
import dev.millrace.tools.backup.target.NewBase;
import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Copies one backup history (a {@link Branch}) into a {@link BackupTarget}, skipping the data that
 * the target already has.
 *
 * <p>Owned by: one thread.
 */
final class BackupCopy {
  private final Branch source;
  private final BackupTarget target;
  private final Work work;
  private final Iterator<TimeMark> marks;
  private @Nullable TimeMark nextMark;

  private BackupCopy(Branch source, BackupTarget target, Work work) throws IOException {
    this.work = work;
    this.source = source;
    this.target = target;
    marks = source.times().from(source.start());
    advance();
  }

  /**
   * Copies the data that the target lacks. The caller must have acquired the target. Throws if the
   * target holds a different backup.
   */
  static void copy(Timeline timeline, BackupTarget target, Consumer<String> report)
      throws IOException {
    target.flush();
    List<? extends Branch> copied = target.branches();
    List<Branch> branches = timeline.branches();
    for (int i = 0; i < copied.size(); i++) {
      if (i >= branches.size() || !beginsWith(branches.get(i), copied.get(i))) {
        throw new IOException(copied.getLast().address() + " holds another backup");
      }
    }
    for (int i = Math.max(0, copied.size() - 1); i < branches.size(); i++) {
      Branch branch = branches.get(i);
      if (!branch.problems().isEmpty()) {
        throw new IOException(branch.address() + " is incomplete: " + branch.problems().getFirst());
      }
      OffsetRange gap = branch.gapBefore(branch.end());
      if (gap != null && gap.end() > branch.start()) {
        throw new IOException(
            branch.address()
                + " cannot be copied, because "
                + Branch.describe(gap)
                + ". Wait until its INFO shows repl_skip_state:none, or run `millrace backup` against the server");
      }
      if (branch.ids().isEmpty()
          || branch.bases().isEmpty()
          || branch.bases().getFirst().offset() != branch.start()) {
        throw new IOException(branch.address() + " is not a backup: it lacks a base or a ledger");
      }
      report.accept("copying " + branch.address());
      try (LiveFiles files = new LiveFiles();
          Work work = Work.begin("copying the backup", branch.end() - branch.start())) {
        files.hold(branch, branch.bases(), branch.segments());
        BackupCopy copy = new BackupCopy(branch, target, work);
        if (i >= copied.size()) {
          Branch.Base base = branch.bases().getFirst();
          target.begin(
              idAt(branch, base.offset()),
              base.offset(),
              branch.divergenceOffset(),
              copy.datasetOf(base));
        }
        copy.resume(target.branches().getLast());
      }
    }
  }

  private static boolean beginsWith(Branch whole, Branch part) {
    return !whole.ids().isEmpty()
        && whole.start() == part.start()
        && whole.end() >= part.end()
        && part.ids().entrySet().stream()
            .allMatch(id -> idAt(whole, id.getKey()).equals(id.getValue()));
  }

  private static ReplicationId idAt(Branch branch, long offset) {
    Map.Entry<Long, ReplicationId> floor = branch.ids().floorEntry(offset);
    return (floor == null ? branch.ids().firstEntry() : floor).getValue();
  }

  private NewBase.Dataset datasetOf(Branch.Base base) throws IOException {
    source.verify(base);
    return out -> Files.copy(source.fileOf(base), out);
  }

  private void resume(Branch copied) throws IOException {
    TimeMark last = copied.times().lastUpTo(copied.end());
    while (last != null && nextMark != null && !isAfter(nextMark, last)) {
      advance();
    }
    for (Branch.Segment segment : source.segments()) {
      if (segment.end() > copied.end()) {
        source.verify(segment, segment.end());
      }
    }
    // Copy the stream in pieces. A new piece starts at each base snapshot, because a segment must
    // begin there. One also starts at each new replication ID, because a writer handles only one
    // ID.
    NavigableSet<Long> boundaries = new TreeSet<>(source.ids().keySet());
    source.bases().forEach(base -> boundaries.add(base.offset()));
    boundaries.add(copied.end());
    for (long start : boundaries.subSet(copied.end(), true, source.end(), true)) {
      Long next = boundaries.higher(start);
      try (BranchWriter writer = target.append(idAt(source, start))) {
        for (Branch.Base base : source.bases()) {
          if (base.offset() == start && start > copied.bases().getLast().offset()) {
            try (NewBase copy = writer.newBase(start)) {
              copy.store(datasetOf(base));
              copy.adopt();
            }
          }
        }
        copyStream(writer, next == null ? source.end() : Math.min(next, source.end()));
      }
    }
    target.flush();
  }

  private static boolean isAfter(TimeMark mark, TimeMark other) {
    return mark.offset() > other.offset()
        || (mark.offset() == other.offset() && mark.millis() > other.millis());
  }

  private void copyStream(BranchWriter writer, long end) throws IOException {
    OutputStream stream =
        new OutputStream() {
          @Override
          public void write(int octet) throws IOException {
            write(new byte[] {(byte) octet}, 0, 1);
          }

          @Override
          public void write(byte[] bytes, int offset, int length) throws IOException {
            writer.append(Arrays.copyOfRange(bytes, offset, offset + length), length);
            writer.commit(marksUpTo(writer.received()));
            work.advance(length);
          }
        };
    source.copy(writer.received(), end, Channels.newChannel(stream));
    writer.commit(marksUpTo(writer.received()));
  }

  private List<TimeMark> marksUpTo(long offset) {
    List<TimeMark> due = new ArrayList<>();
    for (; nextMark != null && nextMark.offset() <= offset; advance()) {
      due.add(nextMark);
    }
    return due;
  }

  private void advance() {
    nextMark = marks.hasNext() ? marks.next() : null;
  }
}
