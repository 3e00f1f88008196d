package dev.millrace.engine.core;

import dev.millrace.backlog.ReplicationId;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The reply to {@code REPLCONF position <offset>}. A replica sends that command to measure its lag.
 * In a chain of replicas, the reply always describes the master at the top. Times are given as ages
 * instead of timestamps, so clocks need not be synchronised.
 *
 * <pre>
 *   +‹replication ID› ‹end› ‹endAgeMillis› ‹askedAgeMillis›
 * </pre>
 *
 * @param end the highest master offset that the replying server knows of
 * @param endAgeMillis an upper bound on the time since the master was at {@code end}; 0 if the
 *     master itself replies, -1 if unknown
 * @param askedAgeMillis an upper bound on the time since the master was at the offset given in the
 *     request
 */
public record StreamPosition(ReplicationId id, long end, long endAgeMillis, long askedAgeMillis) {
  // Ages are limited to 12 digits, so that converting milliseconds to nanoseconds cannot overflow.
  private static final Pattern REPLY =
      Pattern.compile("\\+([0-9a-f]{40}) (\\d{1,18}) (-1|\\d{1,12}) (-1|\\d{1,12})( .*)?");

  /** Parses a reply to {@code REPLCONF position}; returns null if it has a different format. */
  public static @Nullable StreamPosition parse(String reply) {
    Matcher words = REPLY.matcher(reply);
    if (!words.matches()) {
      return null;
    }
    return new StreamPosition(
        ReplicationId.parse(words.group(1)),
        Long.parseLong(words.group(2)),
        Long.parseLong(words.group(3)),
        Long.parseLong(words.group(4)));
  }

  /**
   * Converts nanoseconds to milliseconds, rounding up. Returns -1 (unknown) for a negative input.
   */
  public static long millisAtMost(long nanos) {
    return nanos < 0 ? -1 : Math.ceilDiv(nanos, 1_000_000);
  }

  /** Formats the reply, without the leading {@code +}. */
  public String text() {
    return id + " " + end + " " + endAgeMillis + " " + askedAgeMillis;
  }
}
