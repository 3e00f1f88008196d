package dev.millrace.tools.analysis;

import dev.millrace.aof.check.LogInspector;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.DirectoryBranch;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.Moment;
import dev.millrace.tools.aof.RestoreTime;
import dev.millrace.tools.aof.ShardList;
import dev.millrace.tools.aof.StreamRange;
import dev.millrace.tools.aof.Timeline;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The options of {@code aof top}, {@code history} and {@code undo} that select a time or offset
 * range of the replication stream.
 */
public final class Period {
  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec = CommandSpec.create();

  @Option(
      names = "--from",
      paramLabel = "MOMENT",
      description =
          "A time, which includes its whole second, or a replication offset, as for `restore --to`: 18:30, \"10 minutes ago\", 1h, now. Default: the oldest write.")
  private @Nullable String from;

  @Option(names = "--to", paramLabel = "MOMENT", description = "As --from. Default: the end.")
  private @Nullable String to;

  @Option(
      names = "--from-offset",
      paramLabel = "OFFSET",
      description = "As --from, but never read as Unix time.")
  private @Nullable Long fromOffset;

  @Option(
      names = "--to-offset",
      paramLabel = "OFFSET",
      description = "As --to, but never read as Unix time.")
  private @Nullable Long toOffset;

  private enum Kind {
    OPEN,
    OFFSET,
    TIME
  }

  private record Bound(Kind kind, long value) {}

  private record Bounds(Bound first, Bound last) {
    boolean hasOffset() {
      return first.kind == Kind.OFFSET || last.kind == Kind.OFFSET;
    }
  }

  boolean isGiven() {
    return from != null || to != null || fromOffset != null || toOffset != null;
  }

  /** Whether both ends are given, and mean the same at a later time. */
  public boolean isFixed() {
    return (from == null ? fromOffset != null : !Moment.isRelative(from))
        && (to == null ? toOffset != null : !Moment.isRelative(to));
  }

  /** Decides what happens if a part of the period is missing. */
  interface Holes {
    Holes FAIL =
        problem -> {
          throw problem;
        };

    void found(IOException problem) throws IOException;
  }

  /**
   * Returns the offset range to read in each branch; some may be empty. If only part of the
   * requested period is available, passes a warning to {@code notes}.
   */
  List<StreamRange> rangesIn(List<Timeline> timelines, Consumer<String> notes, Holes holes)
      throws IOException {
    return rangesIn(timelines, boundsIn(timelines), notes, holes);
  }

  /** Like {@link #rangesIn}, but throws if the source may lack any command of the period. */
  public List<StreamRange> wholeRangesIn(
      List<Timeline> timelines, Location location, Consumer<String> notes) throws IOException {
    List<ShardList.Shard> shards = location.shards();
    Bounds bounds = boundsIn(timelines);
    List<StreamRange> ranges = rangesIn(timelines, bounds, notes, Holes.FAIL);
    for (StreamRange range : ranges) {
      if (!range.gaps().isEmpty()) {
        throw range.branch().inGap("the period", range.gaps().getFirst());
      }
    }
    for (Timeline timeline : timelines) {
      ShardList.Shard shard =
          shards.stream()
              .filter(each -> each.name().equals(timeline.name()))
              .findAny()
              .orElse(null);
      if (shard == null
          || bounds.last.kind != Kind.TIME
          || bounds.last.value > shard.absentUntil()) {
        requireStarts(timeline, bounds);
      }
      if (shard == null || !shard.isGone()) {
        requireEnd(timeline.newest(), bounds.last);
      }
    }
    for (ShardList.Shard shard : shards) {
      if (shard.isGone()) {
        requireEndOfGone(shard, timelines, location, bounds);
      }
    }
    return ranges;
  }

  /** A shard's backup may have stopped long before the shard left the cluster, or never begun. */
  private static void requireEndOfGone(
      ShardList.Shard shard, List<Timeline> timelines, Location location, Bounds bounds)
      throws IOException {
    long endMillis = shard.absentUntil();
    for (Timeline timeline : timelines) {
      if (timeline.name().equals(shard.name())) {
        endMillis = Timeline.latestMillis(timeline.branches());
      }
    }
    if (shard.goneSince() - endMillis > location.lagMax().toMillis()
        && (bounds.first.kind != Kind.TIME || bounds.first.value < shard.goneSince())
        && (bounds.last.kind != Kind.TIME || bounds.last.value > endMillis)) {
      throw new IOException(
          "the period may have commands that the backup lacks, because %s was not backed up from %s until it left the cluster at %s. Choose a period outside that, or give one shard's subdirectory at a time"
              .formatted(shard.name(), Moment.of(endMillis), Moment.of(shard.goneSince())));
    }
  }

  private static void requireStarts(Timeline timeline, Bounds bounds) throws IOException {
    Branch former = null;
    for (Branch branch : timeline.branches()) {
      long start = branch.segments().isEmpty() ? 0 : branch.segments().getFirst().start();
      boolean lacksEarlierWrites =
          former == null
              ? bounds.first.kind != Kind.OPEN && (start > 0 || branch.kind() == Branch.Kind.BACKUP)
              : (branch.beganWithFullSync() || start > branch.resumedAt())
                  && offsetOf(bounds.last, former, Long.MAX_VALUE) > former.end();
      if (lacksEarlierWrites && offsetOf(bounds.first, branch, Long.MIN_VALUE) < start) {
        TimeMark first = branch.times().firstFrom(start);
        throw new IOException(
            "the period may have commands that %s lacks, because it begins at offset %d (%s). Choose a period that it covers, or another source"
                .formatted(branch.address(), start, Moment.of(first == null ? 0 : first.millis())));
      }
      former = branch;
    }
  }

  private static void requireEnd(Branch newest, Bound last) throws IOException {
    if (last.kind == Kind.TIME ? !newest.times().reaches(last.value) : last.value > newest.end()) {
      TimeMark end = newest.times().lastUpTo(newest.end());
      throw new IOException(
          "the period may have commands that %s lacks, because it ends at offset %d (%s). Wait until it has caught up, or update the backup. If the job had ended by then, give %s"
              .formatted(
                  newest.address(),
                  newest.end(),
                  Moment.of(newest.times().latestMillis()),
                  last.kind == Kind.TIME && end != null
                      ? "--to @" + end.millis()
                      : "--to-offset " + newest.end()));
    }
    if (last.kind == Kind.TIME && last.value > System.currentTimeMillis()) {
      throw new IOException("--to is in the future, so the period may get more commands");
    }
  }

  private Bounds boundsIn(List<Timeline> timelines) throws IOException {
    Bound first = bound("--from", from, fromOffset, timelines.getFirst());
    Bound last = bound("--to", to, toOffset, timelines.getFirst());
    if (first.kind == last.kind && first.value > last.value) {
      throw refusal("--from is after --to");
    }
    if (new Bounds(first, last).hasOffset() && timelines.size() > 1) {
      throw refusal("each shard has its own offsets: give times, or one shard's subdirectory");
    }
    if (first.kind == Kind.TIME) {
      first = new Bound(Kind.TIME, first.value / 1000 * 1000 - 1);
    }
    return new Bounds(first, last);
  }

  private List<StreamRange> rangesIn(
      List<Timeline> timelines, Bounds bounds, Consumer<String> notes, Holes holes)
      throws IOException {
    List<StreamRange> ranges = new ArrayList<>();
    for (Timeline timeline : timelines) {
      for (Branch branch : timeline.branches()) {
        ranges.add(rangeIn(timeline, branch, bounds.first, bounds.last, notes, holes));
      }
    }
    List<String> holding =
        ranges.stream()
            .filter(range -> !range.isEmpty())
            .map(range -> range.branch().address())
            .toList();
    if (bounds.hasOffset() && holding.size() > 1) {
      throw refusal(
          "these offsets exist in several histories; give times, or one of these branches: "
              + holding);
    }
    return ranges;
  }

  private static StreamRange rangeIn(
      Timeline timeline,
      Branch branch,
      Bound first,
      Bound last,
      Consumer<String> notes,
      Holes holes)
      throws IOException {
    long start = branch.segments().isEmpty() ? 0 : branch.segments().getFirst().start();
    // A later branch repeats the previous branch's bytes up to the divergence point. Skip those
    // bytes, so that no write is counted twice.
    long own =
        branch.equals(timeline.branches().getFirst())
            ? start
            : Math.max(start, branch.divergenceOffset());
    long from = offsetOf(first, branch, Long.MIN_VALUE);
    long to = offsetOf(last, branch, Long.MAX_VALUE);
    StreamRange range = new StreamRange(branch, Math.max(from, own), Math.min(to, branch.end()));
    boolean beyondEnd =
        to > branch.end() && (from <= branch.end() || branch.equals(timeline.newest()));
    try {
      if (beyondEnd && !branch.missingEnd().isEmpty()) {
        throw new IOException(branch.address() + " is incomplete: " + branch.missingEnd());
      }
      requireListedSegments(branch, from, Math.min(to, start));
      range.requireComplete();
    } catch (IOException e) {
      holes.found(e);
    }
    range
        .gaps()
        .forEach(gap ->
            notes.accept(
                branch.address()
                    + ": "
                    + Branch.describe(gap)
                    + ", so their writes are not included"));
    Stream.concat(branch.problems().stream(), branch.warnings().stream())
        .forEach(note -> notes.accept(branch.address() + ": " + note));
    if ((first.kind != Kind.OPEN && from < own)
        || (last.kind != Kind.OPEN && (beyondEnd || to < own))
        || from > branch.end()
        || timeline.branches().size() > 1) {
      Iterator<TimeMark> marks = branch.times().from(own);
      notes.accept(
          "%s covers only %s to %s (offsets %d to %d)"
              .formatted(
                  branch.address(),
                  Moment.of(marks.hasNext() ? marks.next().millis() : 0),
                  Moment.of(branch.times().latestMillis()),
                  own,
                  branch.end()));
    }
    return range;
  }

  /**
   * Throws if the range needs a segment that is listed in the manifest but missing on disk. Such a
   * segment was lost, because the server never deletes a segment that its manifest lists.
   */
  private static void requireListedSegments(Branch branch, long from, long to) throws IOException {
    if (from < to && branch.kind() == Branch.Kind.AOF && branch instanceof DirectoryBranch aof) {
      for (LogInspector.Finding missing : aof.inspector().missingFiles()) {
        if (missing.offset() < to && SegmentName.parse(missing.file()).isPresent()) {
          throw new IOException(
              branch.address() + " is incomplete: " + missing.file() + " " + missing.problem());
        }
      }
    }
  }

  private static long offsetOf(Bound bound, Branch branch, long ifOpen) throws IOException {
    return switch (bound.kind) {
      case OPEN -> ifOpen;
      case OFFSET -> bound.value;
      case TIME -> branch.times().offsetAt(bound.value);
    };
  }

  private Bound bound(
      String option, @Nullable String text, @Nullable Long offset, Timeline timeline)
      throws IOException {
    if (text == null) {
      return offset == null ? new Bound(Kind.OPEN, 0) : new Bound(Kind.OFFSET, offset);
    }
    if (offset != null) {
      throw refusal("specify either %1$s or %1$s-offset".formatted(option));
    }
    // Accept an offset in any segment, even before the oldest base snapshot. Unlike a restore, `aof
    // top` needs no snapshot.
    LongPredicate isReadable =
        at ->
            timeline.branches().stream()
                .flatMap(branch -> branch.segments().stream())
                .anyMatch(segment -> segment.start() <= at && at <= segment.end());
    return RestoreTime.isOffset(option, text, timeline, isReadable, spec.commandLine())
        ? new Bound(Kind.OFFSET, Long.parseLong(text))
        : new Bound(Kind.TIME, RestoreTime.millisOf(option, text, spec.commandLine()));
  }

  private ParameterException refusal(String message) {
    return new ParameterException(spec.commandLine(), message);
  }
}
