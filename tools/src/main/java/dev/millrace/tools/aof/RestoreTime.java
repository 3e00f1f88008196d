package dev.millrace.tools.aof;

import dev.millrace.aof.format.TimeMark;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The options of {@code restore} that select the point in time. */
public final class RestoreTime {
  private static final long PLAUSIBLE_BEFORE_MILLIS = Duration.ofDays(30).toMillis();
  private static final long PLAUSIBLE_AFTER_MILLIS = Duration.ofDays(1).toMillis();

  @Option(
      names = "--to",
      paramLabel = "MOMENT",
      description = {
        "A time: \"2026-01-31 18:30\", 2026-01-31T17:30:00.250Z, \"10 minutes ago\", 1h, now, @1769880600. It includes its whole second.",
        "Or a replication offset, as `millrace history` prints it; the command that starts there is excluded. Default: the end."
      })
  private @Nullable String moment;

  @Option(
      names = "--to-offset",
      paramLabel = "OFFSET",
      description = "As --to, but never read as Unix time.")
  private @Nullable Long offset;

  @Mixin private final EmptyStart emptyStart = new EmptyStart();

  private @Nullable Long parsedMillis;

  public boolean isGiven() {
    return moment != null || offset != null;
  }

  /**
   * The time to which a cluster is restored; {@code Long.MAX_VALUE} means the end of the backup.
   */
  public long clusterMillis(CommandLine line) {
    return moment == null ? Long.MAX_VALUE : millis(moment, line);
  }

  /** Parses {@code --to} only once, because a relative time moves. */
  private long millis(String text, CommandLine line) {
    if (parsedMillis == null) {
      long millis = millisOf("--to", text, line);
      // The latest writes get their timestamp at the end of their second.
      parsedMillis = Moment.isNow(text) ? millis / 1000 * 1000 + 999 : millis;
    }
    return parsedMillis;
  }

  /** Returns the restore points: one per shard for a cluster backup, otherwise a single point. */
  public List<RestorePoint> pointsIn(
      Location location, Set<String> leftOut, CommandLine line, Consumer<String> notes)
      throws IOException {
    if (moment != null && offset != null) {
      throw new ParameterException(line, "specify either --to or --to-offset");
    }
    if (moment != null && Moment.isRelative(moment)) {
      BackupEnd.await(location, millis(moment, line));
    }
    List<ShardList.Shard> shards = location.shards();
    if (shards.isEmpty()) {
      Timeline timeline = location.timeline();
      emptyStart.applyTo(timeline);
      return List.of(reportNotes(timeline, pointIn(timeline, line), notes));
    }
    if (offset != null
        || (moment != null && moment.matches("\\d+") && !isRecent(moment, 1_000_000_000_000L))) {
      throw new ParameterException(
          line,
          "each shard has its own offsets: restore by time, or from one shard's subdirectory");
    }
    long millis = clusterMillis(line);
    ShardList.replacementsUpTo(location, millis).forEach(notes);
    List<RestorePoint> points = new ArrayList<>();
    for (ShardList.Shard shard : shards) {
      if (shard.existedAt(millis) && !leftOut.contains(shard.name())) {
        Timeline timeline = location.timelineOf(shard);
        requireBackupStarted(shard, timeline, millis);
        points.add(
            reportNotes(
                timeline, moment == null ? timeline.end() : timeline.atTime(millis), notes));
      }
    }
    if (points.isEmpty()) {
      throw new IOException("the backup has no shard at that time");
    }
    return List.copyOf(points);
  }

  private static RestorePoint reportNotes(
      Timeline timeline, RestorePoint point, Consumer<String> notes) throws IOException {
    timeline.replacementsUpTo(point.branch()).forEach(notes);
    point.branch().warnings().forEach(notes);
    return point;
  }

  /**
   * Throws if a newly added shard had no backup yet at the restore time. The shard may already have
   * owned slots then, so the restore could miss their keys. Shards that existed when the cluster
   * backup started are not checked.
   */
  private static void requireBackupStarted(ShardList.Shard shard, Timeline timeline, long millis)
      throws IOException {
    TimeMark first = timeline.branches().getFirst().times().first();
    if (shard.absentUntil() != 0 && first != null && millis < first.millis()) {
      throw new IOException(
          shard.name()
              + " may have had slots at that time, so keys may be missing: its backup has no timestamp before "
              + Moment.of(first.millis()));
    }
  }

  private RestorePoint pointIn(Timeline timeline, CommandLine line) throws IOException {
    if (moment == null) {
      return offset == null ? timeline.end() : timeline.atOffset(offset);
    }
    return isOffset("--to", moment, timeline, at -> !timeline.holding(at).isEmpty(), line)
        ? timeline.atOffset(Long.parseLong(moment))
        : timeline.atTime(millis(moment, line));
  }

  /**
   * Whether an option's value is a replication offset rather than a time. Throws if it could be
   * either.
   *
   * @param isUsable tests whether an offset is in the range that the command can read
   */
  public static boolean isOffset(
      String option, String text, Timeline timeline, LongPredicate isUsable, CommandLine line)
      throws IOException {
    if (!text.matches("\\d{1,18}")) {
      return false;
    }
    TimeMark first = timeline.branches().getFirst().times().first();
    long firstMillis = first == null ? System.currentTimeMillis() : first.millis();
    if (!isRecent(text, firstMillis - PLAUSIBLE_BEFORE_MILLIS)) {
      return true;
    }
    if (isUsable.test(Long.parseLong(text))) {
      throw new ParameterException(
          line,
          "%2$s is ambiguous: use %1$s @%2$s for the Unix time, or %1$s-offset %2$s for the replication offset"
              .formatted(option, text));
    }
    return false;
  }

  private static boolean isRecent(String digits, long earliestMillis) {
    long millis = digits.length() > 14 ? 0 : Moment.lastMillisOf(digits);
    return millis >= earliestMillis
        && millis <= System.currentTimeMillis() + PLAUSIBLE_AFTER_MILLIS;
  }

  public static long millisOf(String option, String text, CommandLine line) {
    try {
      return Moment.lastMillisOf(text);
    } catch (DateTimeException e) {
      throw new ParameterException(
          line,
          option
              + " must be a replication offset or a time such as \"2026-01-31 18:30:00\" or \"10 minutes ago\", not "
              + text
              + " ("
              + e.getMessage()
              + ")",
          e);
    }
  }
}
