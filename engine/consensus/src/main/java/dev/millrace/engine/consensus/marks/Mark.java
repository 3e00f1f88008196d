package dev.millrace.engine.consensus.marks;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A heartbeat with the leader's clock and commit offset. It is sent in the replication stream as a
 * PING argument, which stock replicas and AOF readers ignore.
 *
 * @param history a prefix of the leader's replication ID
 */
record Mark(String history, long millis, long commitOffset) {
  static final String TAG = "mark ";
  private static final Pattern TEXT = Pattern.compile(TAG + "(\\w+) (\\d{1,18}) (\\d{1,18})");

  /** Parses a PING argument. Returns null if it is not in the format of {@link #text}. */
  static @Nullable Mark parse(String text) {
    Matcher mark = TEXT.matcher(text);
    return mark.matches()
        ? new Mark(mark.group(1), Long.parseLong(mark.group(2)), Long.parseLong(mark.group(3)))
        : null;
  }

  String text() {
    return TAG + history + " " + millis + " " + commitOffset;
  }
}
