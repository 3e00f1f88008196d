package dev.millrace.tools.aof;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.engine.command.CopyMarks;
import dev.millrace.engine.offline.BaseSurvey;
import dev.millrace.engine.snapshot.RdbReader;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Iterator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Objects;

/**
 * Refuses restore points at which a slot migration could leave a key on two shards or on none. It
 * stands in for {@link OwnedKeys} where no key may be loaded.
 *
 * <p>MIGRATE moves a key in a moment, so it matters only within the clock skew of the points. An
 * atomic migration keeps copies for as long as it runs, and leaves commands in the stream that refer
 * to the other nodes, so it matters from the base on.
 */
final class Resharding {
  /** The aux field in which Redis records an unfinished import. */
  private static final String IMPORT_FIELD = "cluster-asm-task";

  private final boolean hasSeveralShards;
  private final long fromMillis;
  private final long toMillis;

  Resharding(List<RestorePoint> points) {
    LongSummaryStatistics times =
        points.stream()
            .map(RestorePoint::time)
            .filter(Objects::nonNull)
            .mapToLong(TimeMark::millis)
            .summaryStatistics();
    hasSeveralShards = points.size() > 1;
    fromMillis = times.getCount() == 0 ? 0 : times.getMin() - ShardMoves.CLOCK_SKEW_MILLIS;
    toMillis = times.getCount() == 0 ? 0 : times.getMax() + ShardMoves.CLOCK_SKEW_MILLIS;
  }

  /** Throws if this shard may have taken part in a migration at its point. */
  void requireNone(RestorePoint point, BaseSurvey base) throws IOException {
    if (base.aux().entrySet().stream().anyMatch(field -> isImport(field.getKey(), field.getValue()))
        || !BaseMarks.of(point.baseFile()).isEmpty()) {
      throw atomicMigration(point, point.segments().getFirst().start());
    }
    Span near = hasSeveralShards ? spanNear(point) : new Span(point.offset(), point.offset());
    long from = Math.min(near.from, point.segments().getFirst().start());
    Branch branch = point.branch();
    for (Branch.Segment segment : branch.segments()) {
      long end = Math.min(segment.end(), near.to);
      if (segment.end() > from && segment.start() < end) {
        if (!point.segments().contains(segment)) {
          branch.verify(segment, end);
        }
        branch.read(
            segment.start(), end, (start, bytes) -> scan(point, near.from, from, start, bytes));
      }
    }
  }

  private static boolean isImport(String field, String value) {
    return field.startsWith(RdbReader.SLOT_IMPORT_FIELD)
        || (field.equals(IMPORT_FIELD) && !value.isEmpty());
  }

  private record Span(long from, long to) {}

  /** The offsets between which lie all writes that may be within the clock skew of any point. */
  private Span spanNear(RestorePoint point) throws IOException {
    long from = point.branch().start();
    for (Iterator<TimeMark> marks = point.branch().times().from(from); marks.hasNext(); ) {
      TimeMark mark = marks.next();
      if (mark.offset() <= point.offset() && mark.millis() < fromMillis) {
        from = mark.offset();
      } else if (mark.offset() >= point.offset() && mark.millis() > toMillis) {
        return new Span(from, mark.offset());
      }
    }
    return new Span(from, point.branch().end());
  }

  private static void scan(
      RestorePoint point, long keysFrom, long slotsFrom, long start, MemorySegment bytes)
      throws IOException {
    StreamCursor command = new StreamCursor(bytes);
    while (command.next()) {
      long offset = start + command.start();
      if (offset >= keysFrom && command.isNamed("restore-asking")) {
        throw refusal(
            point,
            "MIGRATE brought it a key at offset " + offset,
            "Choose a time at least 6 s before or after the resharding");
      }
      if (offset >= slotsFrom && isOfAtomicMigration(command)) {
        throw atomicMigration(point, offset);
      }
    }
  }

  private static boolean isOfAtomicMigration(StreamCursor command) {
    if (command.count() < 2) {
      return false;
    }
    return command.isNamed("trimslots")
        || (command.isNamed("cluster") && command.text(1).equalsIgnoreCase("syncslots"))
        || (command.length(1) == CopyMarks.NAME_BYTES
            && command.text(1).startsWith(CopyMarks.PREFIX));
  }

  private static IOException atomicMigration(RestorePoint point, long offset) {
    return refusal(
        point,
        "it took part in an atomic slot migration at offset " + offset,
        "Choose a time before the migration, or after the backup's next base");
  }

  private static IOException refusal(RestorePoint point, String event, String remedy) {
    return new IOException(
        "--for-redis cannot tell which shard owned each key during resharding, and %s may be affected: %s. %s"
            .formatted(point.branch().address(), event, remedy));
  }
}
