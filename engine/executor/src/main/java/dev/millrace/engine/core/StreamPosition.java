package dev.millrace.engine.core;

import dev.millrace.backlog.ReplicationId;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The reply to {@code REPLCONF position <offset>}, which a replica sends to measure its lag. The
 * reply gives the master's latest offset, and says how long ago the master was at the requested
 * offset. It uses ages instead of timestamps, so clocks need not be synchronised. In a chain of
 * replicas, "master" means the server at the top.
 *
 * <pre>
 *   +‹replication ID› ‹end› ‹endAgeMillis› ‹askedAgeMillis›
 * </pre>
 *
 * @param end the master's latest offset, as far as the replying server knows
 * @param endAgeMillis the master was at {@code end} at most this long ago; 0 if the master itself
 *     replies, -1 if unknown
 * @param askedAgeMillis the master was at the requested offset at most this long ago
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
