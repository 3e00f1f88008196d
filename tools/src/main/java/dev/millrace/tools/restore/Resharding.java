package dev.millrace.tools.restore;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.engine.command.CopyMarks;
import dev.millrace.engine.offline.BaseSurvey;
import dev.millrace.engine.snapshot.RdbReader;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.aof.StreamCursor;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Refuses restore points at which a slot migration could leave a key on two shards or on none. It
 * stands in for {@link OwnedKeys} where no key may be loaded.
 *
 * <p>MIGRATE and the handoff of an atomic migration take a moment, so they matter only within the
 * clock skew of the points. But the target of an atomic migration has copies from its start on.
 */
final class Resharding {
  /** The aux field in which Redis records an unfinished import. */
  private static final String IMPORT_FIELD = "cluster-asm-task";

  private static final Set<String> FINAL_STATES = Set.of("completed", "failed", "canceled");
  private static final String OTHER_TIME =
      "Choose a time at least 6 s before or after the resharding, or use --into. One between two runs of the backup counts until the second, so run that again";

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
    // A stock server would resume such an import while it loads, and then delete its keys.
    if (base.aux().entrySet().stream().anyMatch(field -> isImport(field.getKey(), field.getValue()))
        || !BaseMarks.of(point.baseFile()).isEmpty()) {
      throw refusal(
          point,
          "its base was taken during a slot migration",
          "Choose a time before that base, or after the next one");
    }
    Span near = hasSeveralShards ? spanNear(point) : new Span(point.offset(), point.offset());
    long from = Math.min(near.from, point.segments().getFirst().start());
    Set<String> unfinished = new HashSet<>();
    Branch branch = point.branch();
    for (Branch.Segment segment : branch.segments()) {
      long end = Math.min(segment.end(), near.to);
      if (segment.end() > from && segment.start() < end) {
        if (!point.segments().contains(new Branch.Segment(segment.start(), end, ""))) {
          branch.verify(segment, end);
        }
        branch.read(
            segment.start(), end, (start, bytes) -> scan(point, near, unfinished, start, bytes));
      }
    }
    if (!unfinished.isEmpty()) {
      throw refusal(point, "a slot migration was unfinished", OTHER_TIME);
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

  private void scan(
      RestorePoint point, Span near, Set<String> unfinished, long start, MemorySegment bytes)
      throws IOException {
    StreamCursor command = new StreamCursor(bytes);
    while (command.next()) {
      long offset = start + command.start();
      boolean isProgress = isProgressReport(command);
      if (offset >= near.from
          && (isProgress || command.isNamed("restore-asking") || command.isNamed("trimslots"))) {
        throw refusal(point, "keys were being migrated at offset " + offset, OTHER_TIME);
      }
      if (isProgress) {
        follow(command, unfinished);
      } else if (changesCopyMarks(command)) {
        throw refusal(
            point, "Millrace migrated slots at offset " + offset, "Restore without --for-redis");
      }
    }
  }

  /** Whether the command only reports the progress of a stock server's atomic migration. */
  static boolean isProgressReport(StreamCursor command) {
    return command.isNamed("cluster")
        && command.count() > 2
        && command.text(1).equalsIgnoreCase("syncslots");
  }

  /**
   * Keeps track of the migrations that have begun and not ended. After CLUSTER SYNCSLOTS:
   *
   * <pre>
   * Redis    CONF ASM-TASK id:source:target:operation:state:slots
   * Valkey   ESTABLISH … NAME id …, and later FINISH … NAME id …
   * </pre>
   */
  private static void follow(StreamCursor report, Set<String> unfinished) {
    List<String> words = IntStream.range(2, report.count()).mapToObj(report::text).toList();
    int name = words.indexOf("NAME") + 1;
    if (words.size() == 3 && words.get(1).equals("ASM-TASK")) {
      String[] task = words.get(2).split(":", -1);
      unfinished.add(task[0]);
      if (task.length > 4 && FINAL_STATES.contains(task[4])) {
        unfinished.remove(task[0]);
      }
    } else if (name > 0 && name < words.size()) {
      unfinished.add(words.get(name));
      if (words.getFirst().equals("FINISH")) {
        unfinished.remove(words.get(name));
      }
    }
  }

  private static boolean changesCopyMarks(StreamCursor command) {
    return command.count() > 1
        && command.length(1) == CopyMarks.NAME_BYTES
        && command.text(1).startsWith(CopyMarks.PREFIX);
  }

  private static IOException refusal(RestorePoint point, String event, String remedy) {
    return new IOException(
        "--for-redis cannot tell which shard owned each key during resharding, and %s may be affected: %s. %s"
            .formatted(point.branch().address(), event, remedy));
  }
}
