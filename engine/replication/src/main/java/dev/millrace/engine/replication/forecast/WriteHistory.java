package dev.millrace.engine.replication.forecast;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * The bytes written to the replication stream in each minute of the last seven days, and their
 * busiest stretches. Beyond what it holds, it assumes that the whole history repeats itself. Reads
 * no clock; all times are monotonic.
 *
 * <p>Owned by: executor thread.
 */
final class WriteHistory {
  static final long MINUTE_MILLIS = 60_000;
  static final long WEEK_MILLIS = TimeUnit.DAYS.toMillis(7);

  // The last minute is the one in progress.
  private static final int LAST = (int) (WEEK_MILLIS / MINUTE_MILLIS);
  private static final long SPAN_MILLIS_MIN = 1000;

  private final long[] minutes = new long[LAST + 1];
  private long startMillis;
  private long lastMinuteMillis;
  private long endMillis;

  WriteHistory(long nowMillis) {
    startMillis = nowMillis;
    lastMinuteMillis = nowMillis;
    endMillis = nowMillis;
  }

  /** Lets time pass without writes, and forgets what is older than seven days. */
  void advance(long nowMillis) {
    endMillis = Math.max(endMillis, nowMillis);
    long passed = (endMillis - lastMinuteMillis) / MINUTE_MILLIS;
    if (passed > 0) {
      int kept = (int) Math.max(0, minutes.length - passed);
      System.arraycopy(minutes, minutes.length - kept, minutes, 0, kept);
      Arrays.fill(minutes, kept, minutes.length, 0);
      lastMinuteMillis += passed * MINUTE_MILLIS;
      startMillis = Math.max(startMillis, oldestMillis());
    }
  }

  /** Adds bytes that were written evenly over a period, which may precede the history. */
  void add(long bytes, long fromMillis, long toMillis) {
    advance(toMillis);
    if (toMillis < oldestMillis()) {
      return;
    }
    startMillis = Math.clamp(fromMillis, oldestMillis(), startMillis);
    long left = bytes;
    for (int i = minuteAt(toMillis); i >= 0 && left > 0; i--) {
      long earlierMillis = startOf(i) - fromMillis;
      long earlier =
          earlierMillis <= 0
              ? 0
              : (long) ((double) bytes * earlierMillis / (toMillis - fromMillis));
      minutes[i] += left - earlier;
      left = earlier;
    }
  }

  long endMillis() {
    return endMillis;
  }

  /** How much time the history covers. */
  long spanMillis() {
    return endMillis - startMillis;
  }

  /**
   * The shortest time in which more than {@code bytes} were written: the outage that a retention of
   * that size covers. Infinite if nothing was written.
   */
  double shortestMillis(long bytes) {
    long total = mostBytesInMinutes(minutes.length);
    if (total == 0) {
      return bytes == 0 ? 0 : Double.POSITIVE_INFINITY;
    }
    long repeats = bytes / total;
    long rest = bytes % total;
    double shortest = spanMillis();
    long sum = 0;
    int first = minuteAt(startMillis);
    for (int last = first; last <= LAST; last++) {
      sum += minutes[last];
      while (sum - minutes[first] > rest) {
        sum -= minutes[first++];
      }
      if (sum > rest) {
        // The stretch needs only a part of its first or its last minute.
        double unneeded = Math.max(millisFor(sum - rest, first), millisFor(sum - rest, last));
        shortest = Math.min(shortest, startOf(last + 1) - startOf(first) - unneeded);
      }
    }
    return (double) repeats * periodMillis() + shortest;
  }

  /**
   * The most bytes that were written in any stretch of this length: the segments that cover such an
   * outage. Errs on the high side, by up to two minutes of writes.
   */
  long mostBytes(long millis) {
    long repeats = millis / periodMillis();
    long rest = millis % periodMillis();
    // A stretch that begins within a minute reaches into one more.
    return (repeats == 0 ? 0 : repeats * mostBytesInMinutes(minutes.length))
        + (rest == 0 ? 0 : mostBytesInMinutes((int) Math.ceilDiv(rest, MINUTE_MILLIS) + 1));
  }

  private long mostBytesInMinutes(int count) {
    long most = 0;
    long sum = 0;
    int first = minuteAt(startMillis);
    for (int i = first; i <= LAST; i++) {
      sum += minutes[i] - (i - count < first ? 0 : minutes[i - count]);
      most = Math.max(most, sum);
    }
    return most;
  }

  /** The fewest minutes per step with which {@link #steps} has at most this many. */
  int stepMinutes(int stepsMax) {
    return Math.ceilDiv(minutes.length - minuteAt(startMillis), stepsMax);
  }

  /** The bytes of each step, oldest first. The last step ends at {@link #stepsEndMillis}. */
  long[] steps(int stepMinutes) {
    int first = minuteAt(startMillis);
    long[] steps = new long[Math.ceilDiv(minutes.length - first, stepMinutes)];
    for (int i = first; i <= LAST; i++) {
      steps[steps.length - 1 - (LAST - i) / stepMinutes] += minutes[i];
    }
    return steps;
  }

  /** The end of the minute in progress. */
  long stepsEndMillis() {
    return lastMinuteMillis + MINUTE_MILLIS;
  }

  /** The span, the elapsed part of the last minute, and the bytes of each minute, oldest first. */
  byte[] encode() {
    int first = minuteAt(startMillis);
    ByteBuffer out = ByteBuffer.allocate((2 + minutes.length - first) * Long.BYTES);
    out.asLongBuffer()
        .put(spanMillis())
        .put(endMillis - lastMinuteMillis)
        .put(minutes, first, minutes.length - first);
    return out.array();
  }

  /**
   * Reads what {@link #encode} wrote, as a history that ends at {@code endMillis}.
   *
   * @throws IllegalArgumentException if the numbers do not fit together
   */
  static WriteHistory decode(ByteBuffer in, long endMillis) {
    int count = in.remaining() / Long.BYTES - 2;
    if (count < 1) {
      throw new IllegalArgumentException("it has no minutes");
    }
    WriteHistory history = new WriteHistory(endMillis);
    history.startMillis -= Math.clamp(in.getLong(), 0, WEEK_MILLIS + MINUTE_MILLIS);
    history.lastMinuteMillis -= Math.clamp(in.getLong(), 0, MINUTE_MILLIS - 1);
    int first = history.minuteAt(history.startMillis);
    if (first < 0 || count != history.minutes.length - first) {
      throw new IllegalArgumentException("its minutes do not match its span");
    }
    in.asLongBuffer().get(history.minutes, first, count);
    if (Arrays.stream(history.minutes).anyMatch(bytes -> bytes < 0)) {
      throw new IllegalArgumentException("it has a negative count");
    }
    return history;
  }

  /** How long a minute took to write so many of its bytes; 0 if it has fewer. */
  private double millisFor(long bytes, int minute) {
    return bytes > minutes[minute]
        ? 0
        : (double) bytes / minutes[minute] * (startOf(minute + 1) - startOf(minute));
  }

  private long periodMillis() {
    return Math.max(SPAN_MILLIS_MIN, spanMillis());
  }

  private long oldestMillis() {
    return lastMinuteMillis - WEEK_MILLIS;
  }

  private int minuteAt(long millis) {
    return (int) Math.floorDiv(millis - oldestMillis(), MINUTE_MILLIS);
  }

  /** The first and the last minute can be incomplete. */
  private long startOf(int minute) {
    return Math.clamp(oldestMillis() + minute * MINUTE_MILLIS, startMillis, endMillis);
  }
}
