package dev.millrace.tools.backup;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Makes the shards of {@code backup --once} end together. If one ended before another had its base,
 * a key that moved in between would be in neither, and nothing would show that.
 *
 * <p>Thread-safe.
 */
final class CommonEnd {
  /** So that all shards cover the end of one second, to which they can be restored. */
  private static final long OVERLAP_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Set<Object> catchingUp = new HashSet<>();
  private long arrivedNanos;

  synchronized void awaits(Object shard) {
    catchingUp.add(shard);
  }

  /** Records that a shard has its base and has caught up, or has failed. */
  synchronized void arrived(Object shard, long nowNanos) {
    if (catchingUp.remove(shard)) {
      arrivedNanos = nowNanos;
    }
  }

  synchronized boolean isDue(long nowNanos) {
    return catchingUp.isEmpty() && nowNanos - arrivedNanos >= OVERLAP_NANOS;
  }
}
