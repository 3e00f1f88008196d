package dev.millrace.engine.limits;

import dev.millrace.engine.admin.info.DiskStatus;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether a replica could accept writes if it were promoted now. A planned failover requires
 * that.
 *
 * <p>Owned by: executor thread.
 *
 * @param diskRefusal the MISCONF error that a write would get, or null
 * @param isOutOfMemory whether a write would get an OOM error
 */
record WriteFitness(
    Supplier<@Nullable String> diskRefusal,
    Supplier<DiskStatus> disk,
    BooleanSupplier isOutOfMemory) {
  private static final long HUNG_NANOS = TimeUnit.SECONDS.toNanos(5);

  /**
   * Returns the reason why this replica would be unable to accept writes after a promotion, or null
   * if there is none.
   */
  @Nullable String obstacle() {
    if (diskRefusal.get() != null) {
      return "it cannot write its AOF or RDB file";
    }
    DiskStatus status = disk.get();
    if (Math.max(status.fsyncs().currentNanos(), status.stalls().currentNanos()) > HUNG_NANOS) {
      return "its disk has not responded for over 5 s";
    }
    return isOutOfMemory.getAsBoolean() ? "its data exceeds maxmemory and cannot be evicted" : null;
  }
}
