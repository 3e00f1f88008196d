package dev.millrace.tools.aof;

import dev.millrace.aof.BackupIndex;
import dev.millrace.aof.BaseInfo;
import dev.millrace.aof.BaseName;
import dev.millrace.aof.Checksum;
import dev.millrace.aof.FileTrouble;
import dev.millrace.aof.ReplayTarget;
import dev.millrace.aof.SegmentName;
import dev.millrace.aof.TimeMark;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.engine.offline.PastStream;
import dev.millrace.engine.recovery.UnitScanner;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An offset of a branch, with the base and the segments that lead to it, all verified.
 *
 * @param base null where the stream begins with an empty dataset
 * @param segments from the base on; the last one ends at {@code offset}
 * @param time the latest known time at or before the offset; null when there is none
 */
public record RestorePoint(
    Branch branch,
    @Nullable BaseInfo base,
    List<Branch.Segment> segments,
    long offset,
    @Nullable TimeMark time)
    implements PastStream {

  /**
   * The point at the last complete command or transaction up to {@code wanted}.
   *
   * @throws IOException when a byte that it needs is missing or corrupt
   */
  public static RestorePoint verified(Branch branch, long wanted, @Nullable TimeMark time)
      throws IOException {
    if (wanted > branch.end()) {
      throw new IOException("the AOF ends at offset " + branch.end() + ", before " + wanted);
    }
    BaseInfo base = intactBase(branch, wanted);
    List<Branch.Segment> segments = new ArrayList<>();
    long reached = base == null ? 0 : base.offset();
    Branch.Segment last =
        new Branch.Segment(reached, reached, new SegmentName(reached) + " is missing");
    for (Branch.Segment segment : branch.segments()) {
      if (segment.start() == reached && (reached < wanted || segments.isEmpty())) {
        last = segment;
        reached = Math.min(wanted, segment.end());
        verify(branch, segment, reached);
        segments.add(segment);
      }
    }
    if (reached < wanted || segments.isEmpty()) {
      throw new IOException(
          branch.path()
              + " is incomplete: "
              + Branch.holeAfter(last)
              + ". It can be restored up to offset "
              + reached);
    }
    long[] end = {last.start()};
    branch.read(
        last.start(),
        wanted,
        (start, bytes) -> end[0] = start + new UnitScanner().wholeUnitsEnd(bytes));
    segments.set(segments.size() - 1, new Branch.Segment(last.start(), end[0], ""));
    return new RestorePoint(
        branch, base, segments, end[0], time == null ? branch.times().lastUpTo(end[0]) : time);
  }

  /** The newest base up to the offset; an older one if that is corrupt. */
  private static @Nullable BaseInfo intactBase(Branch branch, long offset) throws IOException {
    String problem = "";
    for (BaseInfo base : branch.bases().reversed()) {
      if (base.offset() <= offset) {
        String found = problemOf(branch, base);
        if (found.isEmpty()) {
          return base;
        }
        problem = problem.isEmpty() ? found : problem;
      }
    }
    if (branch.startsEmpty()) {
      return null;
    }
    throw new IOException(
        problem.isEmpty()
            ? "the AOF has no base at or before offset "
                + offset
                + ": "
                + (branch.bases().isEmpty()
                    ? "its base is missing"
                    : "its oldest is at " + branch.start())
            : problem);
  }

  /** What is wrong with a base; empty when nothing is. */
  static String problemOf(Branch branch, BaseInfo base) {
    try {
      if (branch.kind() == Branch.Kind.AOF) {
        return BaseCheck.of(base, branch.inspector().records())
            .map(finding -> base.path() + " is corrupt: " + finding.problem())
            .orElse("");
      }
      BackupIndex index =
          BackupIndex.read(branch.log().store(), new BaseName(base.offset()).fileName());
      try (FileChannel file = FileChannel.open(base.path())) {
        boolean intact =
            index.branch() == branch.identity()
                && index.checksums().equals(List.of(Checksum.of(file, 0, 0, file.size())));
        return intact ? "" : base.path() + " is corrupt or incomplete: checksum mismatch";
      }
    } catch (IOException e) {
      return FileTrouble.of(e);
    }
  }

  /** Compares a segment with its checksums, as far as they cover the bytes before {@code upTo}. */
  static void verify(Branch branch, Branch.Segment segment, long upTo) throws IOException {
    if (upTo == segment.start()) {
      return;
    }
    Path path = branch.path().resolve(segment.fileName());
    try (FileChannel file = FileChannel.open(path)) {
      for (Checksum sum : branch.checksums(segment)) {
        if (sum.from() < upTo
            && (sum.to() > segment.end()
                || !sum.equals(Checksum.of(file, segment.start(), sum.from(), sum.to())))) {
          throw new IOException(
              path
                  + " is corrupt: checksum mismatch between offsets "
                  + sum.from()
                  + " and "
                  + sum.to()
                  + ". Use another copy of the file, or restore with --to-offset "
                  + sum.from());
        }
      }
    }
  }

  @Override
  public @Nullable Path baseFile() {
    return base == null ? null : base.path();
  }

  @Override
  public int parts() {
    return segments.size();
  }

  @Override
  public void read(int part, ReplayTarget target) throws IOException {
    branch.read(segments.get(part).start(), segments.get(part).end(), target);
  }

  /** The offset and the time, for a message. */
  String describe() {
    String when =
        time == null
            ? "time unknown"
            : Moment.of(time.millis())
                + (time.origin() == TimeMark.Origin.RECEIPT
                    ? ", as received by a replica or backup; the master may have been further"
                    : "");
    return "replication offset " + offset + " (" + when + ")";
  }

  /** Whether a key had not expired yet at this point. */
  boolean wasAlive(PastKeys.PastKey key) {
    return time == null || !key.isExpiredAt(time.millis());
  }
}
