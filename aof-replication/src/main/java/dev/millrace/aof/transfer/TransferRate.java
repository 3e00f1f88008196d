package dev.millrace.aof.transfer;

import dev.millrace.backlog.Environment;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Applies {@code repl-transfer-max-rate} to all transfers together. An in-sync replica never waits
 * for the limit. Its bytes become a debt, which the other transfers pay by waiting longer, down to
 * a tenth of the limit.
 *
 * <p>Thread-safe.
 */
final class TransferRate {
  /** Replicas that catch up keep one in so many bytes of the rate limit. */
  private static final int CATCH_UP_SHARE_DIVISOR = 10;

  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int VERIFY_COST_DIVISOR = 4;

  /**
   * An AOF segment is verified before it is sent, and the replica receives nothing meanwhile. So
   * the limit may slow verification by at most this much per byte, or 2 s for 64 MB.
   */
  private static final long VERIFYING_NANOS_PER_BYTE_MAX = 30;

  /**
   * Transfer threads have a low priority, so a busy machine wakes them tens of milliseconds late.
   */
  private static final Duration LATE_MAX = Duration.ofMillis(100);

  private final RateLimit limit;

  // At most a second's worth, so that a past burst does not slow a later transfer. Guarded by this.
  private long debtBytes;

  /** The rate is read at each step; 0 means no limit. */
  TransferRate(Environment environment, LongSupplier bytesPerSecond) {
    limit = new RateLimit(environment, bytesPerSecond, LATE_MAX);
  }

  /**
   * How much of {@code bytes} a transfer that waits for the limit may send in one step. Each of the
   * {@code transfers} then sends something every second, even at a tenth of the limit.
   */
  long step(long bytes, int transfers) {
    long rate = limit.bytesIn(SECOND_NANOS);
    long share = rate / CATCH_UP_SHARE_DIVISOR / Math.max(1, transfers);
    return rate == 0 ? bytes : Math.clamp(share, 1, limit.step(bytes));
  }

  /**
   * Counts a verification, which is cheaper than sending and pays no debt. Returns the nanoseconds
   * that the transfer must wait.
   */
  long chargeVerifying(long bytes, int transfers) {
    long nanosMax = bytes * VERIFYING_NANOS_PER_BYTE_MAX;
    long costMax = limit.bytesIn(nanosMax) / Math.max(1, transfers);
    return Math.min(nanosMax, limit.charge(Math.min(bytes / VERIFY_COST_DIVISOR, costMax)));
  }

  /** Counts the bytes of an in-sync replica. */
  synchronized void chargeOthers(long bytes) {
    debtBytes = Math.min(debtBytes + bytes, limit.bytesIn(SECOND_NANOS));
  }

  /** Counts the bytes of any other replica, and returns the nanoseconds that it must wait. */
  long charge(long bytes) {
    return limit.charge(bytes + takeDebt(bytes * (CATCH_UP_SHARE_DIVISOR - 1)));
  }

  private synchronized long takeDebt(long bytesMax) {
    long bytes = Math.min(debtBytes, bytesMax);
    debtBytes -= bytes;
    return bytes;
  }
}
