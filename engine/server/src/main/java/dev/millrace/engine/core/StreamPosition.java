package dev.millrace.engine.core;

import dev.millrace.backlog.ReplicationId;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A server's reply to {@code REPLCONF position <offset>}: where the stream of the master at the top
 * of the chain ends. It holds durations and no times, so clocks need not be synchronised.
 *
 * <pre>
 *   +‹replication ID› ‹end› ‹endAgeMillis› ‹askedAgeMillis›
 * </pre>
 *
 * @param end the furthest offset that the server knows of
 * @param endAgeMillis the stream ended there at most so long ago: 0 on a master, -1 if unknown
 * @param askedAgeMillis the same for the offset in the request
 */
public record StreamPosition(ReplicationId id, long end, long endAgeMillis, long askedAgeMillis) {
  // Twelve digits of milliseconds still fit a long as nanoseconds.
  private static final Pattern REPLY =
      Pattern.compile("\\+([0-9a-f]{40}) (\\d{1,18}) (-1|\\d{1,12}) (-1|\\d{1,12})( .*)?");

  /** Reads a reply; null if it is something else. */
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

  /** An upper bound in nanoseconds as one in milliseconds; -1 stays. */
  public static long millisAtMost(long nanos) {
    return nanos < 0 ? -1 : Math.ceilDiv(nanos, 1_000_000);
  }

  /** The reply, without its {@code +}. */
  public String text() {
    return id + " " + end + " " + endAgeMillis + " " + askedAgeMillis;
  }
}
