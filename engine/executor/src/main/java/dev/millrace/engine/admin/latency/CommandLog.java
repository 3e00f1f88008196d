package dev.millrace.engine.admin.latency;

import dev.millrace.engine.config.NumberDirective;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;

/**
 * Keeps the most recent commands whose duration, request size or reply size reached a threshold.
 * The number of entries is bounded (law L7).
 *
 * <p>Owned by: executor thread.
 */
final class CommandLog {
  /**
   * One logged command.
   *
   * @param id starts at 0 and is never reset
   * @param value microseconds or bytes
   */
  record Entry(
      long id, long unixSeconds, long value, List<byte[]> arguments, String address, String name) {}

  private final NumberDirective threshold;
  private final NumberDirective maxLength;
  private final ArrayDeque<Entry> entries = new ArrayDeque<>();
  private long nextId;

  /** Creates an empty command log. It records nothing while the threshold is negative. */
  CommandLog(NumberDirective threshold, NumberDirective maxLength) {
    this.threshold = threshold;
    this.maxLength = maxLength;
  }

  boolean reachesThreshold(long value) {
    long min = threshold.value();
    return value >= min && min >= 0;
  }

  void add(long unixSeconds, long value, List<byte[]> arguments, String address, String name) {
    entries.addFirst(new Entry(nextId++, unixSeconds, value, arguments, address, name));
    while (entries.size() > maxLength.value()) {
      entries.removeLast();
    }
  }

  int size() {
    return entries.size();
  }

  void clear() {
    entries.clear();
  }

  Iterator<Entry> newestFirst() {
    return entries.iterator();
  }
}
