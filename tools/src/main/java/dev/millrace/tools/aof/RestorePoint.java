package dev.millrace.tools.aof;

import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.read.ReplayTarget;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.engine.offline.KeySelection;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.engine.offline.PastStream;
import dev.millrace.engine.recovery.stream.UnitScanner;
import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An offset to restore to, together with the verified files from which the dataset at that offset
 * is rebuilt.
 *
 * @param base the snapshot to load first; null if the replication stream starts from an empty
 *     dataset
 * @param segments the segments to replay after the snapshot; the last one ends at {@code offset}
 * @param time the last timestamp at or before the offset, or null
 */
public record RestorePoint(
    Branch branch,
    Branch.@Nullable Base base,
    List<Branch.Segment> segments,
    long offset,
    @Nullable TimeMark time)
    implements PastStream {

  /**
   * Creates a restore point at the given offset, and verifies its files. An offset inside a command
   * or transaction is rounded down to the previous boundary.
   *
   * @throws IOException if any required data is missing or corrupt
   */
  public static RestorePoint verified(Branch branch, long wanted, @Nullable TimeMark time)
      throws IOException {
    return verified(branch, wanted, wanted, time);
  }

  /** Creates a point at {@code to} whose replay passes every command from {@code from} on. */
  public static RestorePoint spanning(Branch branch, long from, long to) throws IOException {
    return verified(branch, from, to, null);
  }

  private static RestorePoint verified(
      Branch branch, long baseUpTo, long wanted, @Nullable TimeMark time) throws IOException {
    if (wanted > branch.end()) {
      throw new IOException("the AOF ends at offset " + branch.end() + ", before " + wanted);
    }
    Branch.Base base = intactBase(branch, baseUpTo);
    List<Branch.Segment> segments = new ArrayList<>();
    long reached = base == null ? 0 : base.offset();
    Branch.Segment last =
        new Branch.Segment(reached, reached, new SegmentName(reached) + " is missing");
    for (Branch.Segment segment : branch.segments()) {
      if (segment.start() == reached && (reached < wanted || segments.isEmpty())) {
        last = segment;
        reached = Math.min(wanted, segment.end());
        segments.add(segment);
      }
    }
    verifyAll(branch, segments, reached);
    if (reached < wanted || segments.isEmpty()) {
      throw new IOException(
          branch.address()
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

  private static void verifyAll(Branch branch, List<Branch.Segment> segments, long upTo)
      throws IOException {
    try (Work work = Work.begin("verifying the segments", segments.size())) {
      List<Background> all = new ArrayList<>();
      for (Branch.Segment segment : segments) {
        all.add(
            branch.begin(() -> {
              branch.verify(segment, Math.min(upTo, segment.end()));
              work.advance(1);
            }));
      }
      for (Background each : all) {
        each.await();
      }
    }
  }

  /**
   * Returns the newest base at or before the offset that passes verification and that no gap
   * separates from it, or null if the stream is known to start from an empty dataset.
   */
  private static Branch.@Nullable Base intactBase(Branch branch, long offset) throws IOException {
    OffsetRange gap = branch.gapBefore(offset);
    IOException problem = null;
    for (Branch.Base base : branch.bases().reversed()) {
      if (base.offset() <= offset && (gap == null || base.offset() >= gap.end())) {
        try (Work _ = Work.begin("verifying the base", 0)) {
          branch.verify(base);
          return base;
        } catch (IOException e) {
          problem = problem == null ? e : problem;
        }
      }
    }
    if (gap != null) {
      throw problem == null ? branch.inGap("offset " + offset, gap) : problem;
    }
    if (branch.startsEmpty() && offset >= 0) {
      return null;
    }
    throw problem == null ? branch.tooEarly("offset " + offset) : problem;
  }

  /** Keeps this point's files readable while {@code files} is open. */
  public void holdIn(LiveFiles files) throws IOException {
    files.hold(branch, base == null ? List.of() : List.of(base), segments);
  }

  @Override
  public @Nullable Path baseFile() throws IOException {
    return base == null ? null : branch.fileOf(base);
  }

  @Override
  public List<TimeMark> around(long from) {
    List<TimeMark> marks = new ArrayList<>();
    try {
      BranchTimes times = branch.times();
      TimeMark before = times.lastUpTo(from - 1);
      if (before != null) {
        marks.add(before);
      }
      Iterator<TimeMark> later = times.from(from);
      while (marks.size() < MARKS_MAX
          && (marks.isEmpty() || marks.getLast().offset() < offset)
          && later.hasNext()) {
        marks.add(later.next());
      }
    } catch (IOException | UncheckedIOException _) {
      // A corrupt file outside this point must not prevent the restore. The replay reports the
      // commands that lack a time.
    }
    return marks;
  }

  @Override
  public int parts() {
    return segments.size();
  }

  @Override
  public void read(int part, ReplayTarget target) throws IOException {
    branch.read(segments.get(part).start(), segments.get(part).end(), target);
  }

  /** The length of the stream after the base. */
  public long streamBytes() {
    return offset - segments.getFirst().start();
  }

  /** Rebuilds keys as of this point, and shows the progress. */
  public PastKeys load(KeySelection selection) throws IOException {
    try (Work work = rebuilding(selection)) {
      return PastKeys.load(new Shown(this, work), selection);
    }
  }

  /** As {@link PastKeys#observe}, and shows the progress. */
  public void observe(KeySelection selection, Supplier<PastKeys.Observer> observers)
      throws IOException {
    try (Work work = rebuilding(selection)) {
      PastKeys.observe(new Shown(this, work), selection, observers);
    }
  }

  private Work rebuilding(KeySelection selection) {
    // To find what some keys depend on takes one more pass.
    return Work.begin("rebuilding the keys", (selection.isAll() ? 1 : 2) * streamBytes());
  }

  private record Shown(RestorePoint point, Work work) implements PastStream {
    @Override
    public @Nullable Path baseFile() throws IOException {
      return point.baseFile();
    }

    @Override
    public List<TimeMark> around(long from) {
      return point.around(from);
    }

    @Override
    public int parts() {
      return point.parts();
    }

    @Override
    public void read(int part, ReplayTarget target) throws IOException {
      point.read(part, target);
      work.advance(point.segments.get(part).end() - point.segments.get(part).start());
    }
  }

  /** Whether this point is in the backup of one shard of a cluster. */
  public boolean isOfShard() {
    return branch.shard().matches("shard-\\p{XDigit}{8}(_\\d+)?");
  }

  /** The time in Unix milliseconds; 0 if it is unknown. */
  public long millis() {
    return time == null ? 0 : time.millis();
  }

  /** The offset and the time, for a message. */
  public String describe() {
    String when =
        time == null
            ? "time unknown"
            : Moment.of(time.millis())
                + (time.origin() != TimeMark.Origin.MASTER
                    ? ", as received by a replica or backup; the master may have been further"
                    : "");
    return "replication offset " + offset + " (" + when + ")";
  }

  /** Whether a key had not expired yet at this point. */
  public boolean wasAlive(PastKeys.PastKey key) {
    return time == null || !key.isExpiredAt(time.millis());
  }
}
