package dev.millrace.engine.following.delay;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.persistence.ArrivalTimes;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Determines how much of its AOF a delayed replica ({@code repl-apply-delay}) applies at startup.
 */
public final class DelayAtStart {
  private DelayAtStart() {}

  /** Whether delayed apply is configured and the AOF is enabled. */
  public static boolean isEnabled(Config config) {
    return config.replication.replApplyDelay.value() > 0 && config.persistence.appendonly.value();
  }

  /**
   * Returns an error message if {@code repl-apply-delay} is set but the AOF is disabled; otherwise
   * null.
   */
  public static @Nullable String missingAofError(Config config) {
    boolean wanted = config.replication.replApplyDelay.value() > 0;
    return wanted && !config.persistence.appendonly.value()
        ? "repl-apply-delay requires the AOF: set appendonly yes"
        : null;
  }

  /**
   * Returns the offset at which startup should stop replaying the AOF. That is the end of the AOF,
   * except on a delayed replica. The offset is never inside a command or transaction.
   */
  public static long dueOffset(Config config, SegmentedLog log, long now) throws IOException {
    if (!isEnabled(config) || !config.replication.replicaof.value().isSet()) {
      return log.writtenOffset();
    }
    ApplyLimit saved = ApplyLimitFile.read(config.persistence.logDirectory());
    long configured = config.replication.replApplyUntil.value();
    long until = configured < 0 ? saved.offset() : Math.min(configured, saved.offset());
    long millis = Math.min(saved.millis(), now - ApplySchedule.delayMillis(config.replication));
    long found = arrivals(log, now).offsetAt(millis);
    return found <= until ? found : lastNotAfter(log, until);
  }

  private static long lastNotAfter(SegmentedLog log, long until) throws IOException {
    return log.notes().times().stream()
        .mapToLong(one -> one.offset())
        .filter(offset -> offset <= until)
        .max()
        .orElse(-1);
  }

  /** Reads from the AOF's metadata when each part of the AOF was received. */
  public static ArrivalTimes arrivals(SegmentedLog log, long now) throws IOException {
    return ArrivalTimes.of(log.notes().times(), log.writtenOffset(), now);
  }
}
