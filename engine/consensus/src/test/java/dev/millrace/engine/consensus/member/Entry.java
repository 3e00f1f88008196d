package dev.millrace.engine.consensus.member;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A write or an ACK request in a simulated replication stream. {@code number} identifies the entry
 * uniquely.
 */
record Entry(long number, @Nullable String key, @Nullable String value) {
  static @Nullable String valueOf(String key, List<Entry> stream) {
    for (Entry entry : stream.reversed()) {
      if (key.equals(entry.key())) {
        return entry.value();
      }
    }
    return null;
  }

  static int commonPrefix(List<Entry> one, List<Entry> other) {
    int common = 0;
    while (common < one.size()
        && common < other.size()
        && one.get(common).equals(other.get(common))) {
      common++;
    }
    return common;
  }
}
