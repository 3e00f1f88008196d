package dev.millrace.engine.web;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The last five minutes of the status page's charts, at one point per second.
 *
 * <p>Owned by: http thread.
 */
final class History {
  /** The name of an extra field, added to each INFO sample, that holds the sample's Unix time. */
  static final String TIME_MILLIS = "time_millis";

  static final int POINTS_MAX = 300;

  private final Deque<List<@Nullable Long>> points = new ArrayDeque<>();
  private @Nullable InfoReply previous;

  void add(InfoReply now) {
    InfoReply before = previous;
    previous = now;
    if (before == null || growth(before, now, TIME_MILLIS) <= 0) {
      return;
    }
    if (points.size() == POINTS_MAX) {
      points.removeFirst();
    }
    points.addLast(
        Arrays.asList(
            now.number(TIME_MILLIS),
            throughput(before, now),
            lagBytes(now),
            fsyncMicros(before, now)));
  }

  /**
   * The points, oldest first: time in milliseconds, commands per second, replica lag in bytes and
   * fsync time in microseconds. Unmeasured values are null.
   */
  List<List<@Nullable Long>> points() {
    return List.copyOf(points);
  }

  private static @Nullable Long throughput(InfoReply before, InfoReply now) {
    long commands = growth(before, now, "total_commands_processed");
    // The difference is negative after CONFIG RESETSTAT, so report no value.
    return commands < 0 ? null : Math.round(commands * 1e3 / growth(before, now, TIME_MILLIS));
  }

  /** The largest lag of any online replica. A replica in a full sync has no offset yet. */
  private static @Nullable Long lagBytes(InfoReply now) {
    return now.numbered("slave").stream()
        .filter(replica -> replica.text("state").equals("online"))
        .map(replica -> Math.max(0, now.number("master_repl_offset") - replica.number("offset")))
        .max(Long::compare)
        .orElse(null);
  }

  private static @Nullable Long fsyncMicros(InfoReply before, InfoReply now) {
    if (!now.has("aof_last_fsync_microseconds")) {
      return null;
    }
    boolean hasFsynced = growth(before, now, "log_durable_offset") > 0;
    long micros =
        Math.max(
            hasFsynced ? now.number("aof_last_fsync_microseconds") : 0,
            now.number("aof_current_fsync_microseconds"));
    return micros == 0 ? null : micros;
  }

  private static long growth(InfoReply before, InfoReply now, String field) {
    return before.has(field) && now.has(field) ? now.number(field) - before.number(field) : 0;
  }
}
