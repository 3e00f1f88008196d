package dev.millrace.engine.following.delay;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.format.OffsetTime;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.persistence.stream.ArrivalTimes;
import dev.millrace.engine.pipeline.Clock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Determines how much of its AOF a delayed replica ({@code repl-apply-delay}) applies at startup. A
 * start as a master never passes its limit: it completes an interrupted promotion, or refuses.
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
   * except on a delayed replica, or at its limit. The offset is never inside a command or
   * transaction.
   */
  public static long dueOffset(Config config, SegmentedLog log, long now) throws IOException {
    if (!config.replication.replicaof.value().isSet()) {
      return promotedOffset(config, log, now);
    }
    if (!isEnabled(config)) {
      return log.writtenOffset();
    }
    ApplyLimit saved =
        ApplyLimitFile.read(config.persistence.logDirectory())
            .atStart(log.ledgerEvents().times(), 0, now);
    long configured = config.replication.replApplyUntil.value();
    long until = configured < 0 ? saved.offset() : Math.min(configured, saved.offset());
    long millis = Math.min(saved.millis(), now - ApplySchedule.delayMillis(config.replication));
    long found =
        ArrivalTimes.of(log.ledgerEvents().times(), log.writtenOffset(), now).offsetAt(millis);
    return found <= until ? found : lastNotAfter(log, until);
  }

  private static long promotedOffset(Config config, SegmentedLog log, long now) throws IOException {
    Path directory = config.persistence.logDirectory();
    ApplyLimit limit = ApplyLimitFile.read(directory);
    long end = log.writtenOffset();
    long base = log.bases().isEmpty() ? log.held().start() : log.bases().getFirst().offset();
    // A limit before the base is older than a full sync or a promotion.
    if (limit.equals(ApplyLimit.NONE) || limit.offset() < base || base == end) {
      return end;
    }
    if (end <= ApplyLimitFile.readPromotedEnd(directory)) {
      return Math.min(end, limit.offset());
    }
    if (limit.offset() < end || limit.millis() < now) {
      throw new IOException(
          "MILLRACE APPLY UNTIL holds back writes of this AOF, but the server is not set up as a"
              + " replica. To keep them back, start it as the delayed replica again, and promote it."
              + " To apply them, delete "
              + ApplyLimitFile.pathBeside(directory));
    }
    return end;
  }

  private static long lastNotAfter(SegmentedLog log, long until) throws IOException {
    return log.ledgerEvents().times().stream()
        .mapToLong(one -> one.offset())
        .filter(offset -> offset <= until)
        .max()
        .orElse(-1);
  }

  /** Lets a delayed replica go on from the offset and the database at which its load has ended. */
  public static void resume(
      Delay delay, SegmentedLog log, long offset, int database, ApplyLimit saved, Clock clock)
      throws IOException {
    if (offset < log.writtenOffset()) {
      // Redis starts every AOF file in database 0, so it could load a segment into the wrong
      // database. We cannot rule that out, because we have not replayed all segments. So mark
      // every segment that does not begin with SELECT as unsafe for Redis to load.
      log.stockBarrier().flagIfSelectMissing();
    }
    delay.beginAt(
        offset,
        database,
        arrivals(log, clock),
        saved.atStart(log.ledgerEvents().times(), offset, clock.wallMillis()));
  }

  /**
   * Reads from the AOF's metadata when each part of the AOF was received, on the monotonic clock.
   */
  private static ArrivalTimes arrivals(SegmentedLog log, Clock clock) throws IOException {
    List<OffsetTime> known =
        log.ledgerEvents().times().stream()
            .map(one -> new OffsetTime(one.offset(), clock.fromWall(one.millis())))
            .toList();
    return ArrivalTimes.of(known, log.writtenOffset(), clock.getAsLong());
  }
}
