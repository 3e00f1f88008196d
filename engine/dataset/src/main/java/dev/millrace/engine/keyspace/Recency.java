package dev.millrace.engine.keyspace;

import java.util.random.RandomGenerator;

/**
 * Manages an entry's 24 access bits, which hold an LRU time or an LFU counter depending on the
 * eviction policy. As in Redis, a policy change does not rewrite them, so they are misinterpreted
 * until the entry's next access.
 *
 * <pre>
 *  LRU   23                      0      LFU   23              8 7         0
 *        +-----------------------+            +----------------+----------+
 *        | seconds, modulo 2^24  |            | minutes (16)   | counter  |
 *        +-----------------------+            +----------------+----------+
 * </pre>
 *
 * The LFU counter is logarithmic: the probability of an increment falls as it grows. It is
 * decremented once per decay period since the stored minute.
 *
 * <p>Owned by: executor thread.
 */
final class Recency {
  static final int ACCESS_MAX = (1 << 24) - 1;

  /** A new entry's LFU counter, above zero so that it is not evicted first. */
  static final int LFU_INITIAL = 5;

  private static final int LFU_MAX = 255;
  private static final int MINUTES_MAX = 0xFFFF;
  private static final long MILLIS_PER_SECOND = 1000;
  private static final long MILLIS_PER_MINUTE = 60_000;

  private final KeyspaceClock clock;
  private final RandomGenerator random;
  private boolean lfu;
  private boolean frozen;
  private boolean ignoresReads;
  private int logFactor = 10;
  private int decayMinutes = 1;

  Recency(KeyspaceClock clock, RandomGenerator random) {
    this.clock = clock;
    this.random = random;
  }

  void useLfu(boolean enabled) {
    lfu = enabled;
  }

  void configureLfu(int newLogFactor, int newDecayMinutes) {
    if (newLogFactor < 0 || newDecayMinutes < 0) {
      throw new IllegalArgumentException("negative LFU setting");
    }
    logFactor = newLogFactor;
    decayMinutes = newDecayMinutes;
  }

  /** Whether access tracking is suspended. */
  boolean frozen() {
    return frozen;
  }

  void freeze(boolean value) {
    frozen = value;
  }

  boolean isLfu() {
    return lfu;
  }

  /** The access bits for a new entry. */
  int initial() {
    return lfu ? lfuBits(LFU_INITIAL) : lruNow();
  }

  void ignoreReads(boolean enabled) {
    ignoresReads = enabled;
  }

  /** Records a read of the entry. */
  void touchForRead(long entry) {
    if (!ignoresReads) {
      touch(entry);
    }
  }

  /** Records an access to the entry. */
  void touch(long entry) {
    if (frozen) {
      return;
    }
    int before = Entry.access(entry);
    int after = lfu ? lfuBits(incremented(frequency(before))) : lruNow();
    if (after != before) {
      Entry.setAccess(entry, after);
    }
  }

  /**
   * Returns the idle time in milliseconds. The LRU clock wraps around after about 194 days, so
   * longer idle times are reported too low.
   */
  long idleMillis(int access) {
    int now = lruNow();
    int seconds = now >= access ? now - access : now + (ACCESS_MAX - access);
    return seconds * MILLIS_PER_SECOND;
  }

  /** The LFU counter after applying decay. */
  int frequency(int access) {
    int counter = access & 0xFF;
    if (decayMinutes == 0) {
      return counter;
    }
    int then = access >>> 8;
    int now = minutesNow();
    int elapsed = now >= then ? now - then : MINUTES_MAX - then + now;
    return Math.max(0, counter - elapsed / decayMinutes);
  }

  /** The LRU bits for an entry that has been idle for {@code idleSeconds}. */
  int idleFor(long idleSeconds) {
    return (int) ((clock.millis() / MILLIS_PER_SECOND - idleSeconds) & ACCESS_MAX);
  }

  /** The LFU bits for the given counter and the current time. */
  int lfuBits(int counter) {
    return (minutesNow() << 8) | counter;
  }

  private int incremented(int counter) {
    if (counter == LFU_MAX) {
      return counter;
    }
    double height = Math.max(0, counter - LFU_INITIAL);
    return random.nextDouble() < 1.0 / (height * logFactor + 1) ? counter + 1 : counter;
  }

  private int lruNow() {
    return (int) (clock.millis() / MILLIS_PER_SECOND) & ACCESS_MAX;
  }

  private int minutesNow() {
    return (int) (clock.millis() / MILLIS_PER_MINUTE) & MINUTES_MAX;
  }
}
