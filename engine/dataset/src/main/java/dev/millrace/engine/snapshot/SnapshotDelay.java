package dev.millrace.engine.snapshot;

import dev.millrace.aof.transfer.RateLimit;
import dev.millrace.backlog.Environment;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Slows down the snapshot thread, for tests ({@code rdb-key-save-delay}). Immutable.
 *
 * @param microsPerKey the delay per key; a negative value -n means one microsecond per n keys
 */
public record SnapshotDelay(int microsPerKey) {
  /** No delay. */
  public static final SnapshotDelay NONE = new SnapshotDelay(0);

  /**
   * Sleeps for the per-key delay multiplied by {@code keys}. Returns early if the snapshot is
   * cancelled.
   */
  void sleepFor(Environment environment, long keys, BooleanSupplier cancelled) {
    if (keys <= 0 || microsPerKey == 0) {
      return;
    }
    long micros = microsPerKey > 0 ? keys * microsPerKey : keys / -(long) microsPerKey;
    RateLimit.sleep(environment, TimeUnit.MICROSECONDS.toNanos(micros), cancelled);
  }
}
