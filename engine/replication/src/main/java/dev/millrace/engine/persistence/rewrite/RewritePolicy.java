package dev.millrace.engine.persistence.rewrite;

import dev.millrace.engine.config.PersistenceSettings.PostponeRewrite;

/**
 * Decides when an automatic AOF rewrite starts, when it waits, and how fast a snapshot runs. Pure
 * functions; docs/reference/retention.md tells operators what they can set, and decision 0065 has
 * the reasons and examples.
 *
 * <p>The invariant is that <em>a base is complete before the room runs out</em>. The rules for it
 * use {@link RewriteFacts#spareBytes}. A rewrite starts while twice the AOF's growth is spare, and
 * is paced to end before half of what was spare is used.
 *
 * <p>A rewrite that is due waits during a {@code WritePeak}. The segments after the newest base are
 * what a restart would have to <em>replay</em>. The wait ends at the first of these events:
 *
 * <ul>
 *   <li>The peak ends.
 *   <li>The replay reaches the automatic retention size.
 *   <li>The replay reaches an eighth of {@code aof-retention-size}, if that is set.
 *   <li>The replay reaches an eighth of what the peak would write during {@code
 *       aof-retention-time}, if that is set.
 *   <li>Space becomes {@linkplain #isShort short}.
 *   <li>The room on the volume falls below three bases plus the replay. After a longer wait, the
 *       free-space limit would delete the present base too early for point-in-time recovery.
 * </ul>
 */
final class RewritePolicy {
  /** Segments or a lag below this part of a base are not worth a rewrite or a pause. */
  private static final int SMALL_DIVISOR = 8;

  enum Decision {
    NOT_DUE,
    /** Retention keeps the segments anyway, so a rewrite would only shorten the next restart. */
    WAIT,
    START_FOR_GROWTH,
    START_FOR_SPACE
  }

  /**
   * The present writes.
   *
   * @param bytesPerSecond 0 outside a peak
   * @param intervalBytesMax how far apart bases may be without shortening the restorable period
   */
  record Peak(long bytesPerSecond, boolean isCatchUp, long intervalBytesMax) {}

  private RewritePolicy() {}

  static Decision decide(RewriteFacts aof, Peak peak) {
    if (isDueForSpace(aof)) {
      return Decision.START_FOR_SPACE;
    }
    if (!hasGrown(aof)) {
      return Decision.NOT_DUE;
    }
    return mayWait(aof, peak) ? Decision.WAIT : Decision.START_FOR_GROWTH;
  }

  /** Whether space is short, the next base still fits, and it would free enough. */
  static boolean isDueForSpace(RewriteFacts aof) {
    return aof.percentage() != 0
        && isShort(aof)
        && aof.spareBytes() > 0
        && aof.logBytes() > aof.nextBaseBytes() / SMALL_DIVISOR;
  }

  /** Whether space would not be short with another dump on the volume. */
  static boolean hasRoomForDump(RewriteFacts aof) {
    return aof.spareBytes() - aof.nextBaseBytes() >= 2 * aof.logBytes();
  }

  static boolean isShort(RewriteFacts aof) {
    return aof.spareBytes() < 2 * aof.logBytes();
  }

  /** Redis's rule: the AOF has grown by the percentage since the last rewrite ended. */
  private static boolean hasGrown(RewriteFacts aof) {
    long duringBytes = aof.duringBytes();
    if (aof.hasDefaultRule() || aof.postpone() == PostponeRewrite.YES) {
      // A slow rewrite must not postpone the next one beyond the automatic retention size.
      duringBytes = Math.min(duringBytes, (aof.autoBytes() - aof.baseBytes()) / 2);
    }
    long totalBytes = aof.baseBytes() + aof.logBytes();
    long rewrittenBytes = aof.baseBytes() + duringBytes;
    return aof.percentage() != 0
        && totalBytes >= aof.minBytes()
        && (totalBytes - rewrittenBytes) * 100.0
            >= (double) aof.percentage() * (double) Math.max(1, rewrittenBytes);
  }

  /** Whether a snapshot that is due waits for the end of a peak. */
  static boolean mayWait(RewriteFacts aof, Peak peak) {
    boolean isAllowed =
        switch (aof.postpone()) {
          case NO -> false;
          case AUTO -> aof.hasDefaultRule() || peak.isCatchUp();
          case YES -> true;
        };
    // The next decision is a second from now.
    long logBytes = aof.logBytes() + peak.bytesPerSecond();
    return isAllowed
        && peak.bytesPerSecond() > 0
        && !isShort(aof)
        && logBytes < peak.intervalBytesMax()
        && keepsRestorablePeriod(aof, logBytes);
  }

  /**
   * Whether the present base would outlast the rewrite until a base's size is written, as it does
   * without a wait. Retention deletes it once it and its segments exceed the free space.
   */
  private static boolean keepsRestorablePeriod(RewriteFacts aof, long logBytes) {
    return aof.roomBytes() - 2 * aof.baseBytes() >= aof.baseBytes() + logBytes;
  }

  /**
   * Whether a running snapshot is behind the pace at which it ends in time.
   *
   * @param appendedBytes the AOF's growth since the snapshot began
   * @param savedBytes the uncompressed output so far. The whole is usually smaller than the dataset
   *     in memory, so this errs towards ending early
   */
  static boolean isBehind(RewriteFacts aof, long appendedBytes, long savedBytes) {
    double spareUsed = appendedBytes / (appendedBytes + Math.max(1.0, (double) aof.spareBytes()));
    return 2 * spareUsed > Math.min(1, savedBytes / Math.max(1.0, (double) aof.datasetBytes()));
  }

  /**
   * Whether a replica that catches up should pause until the running base is complete. That base
   * may free little, so the next one must fit too.
   */
  static boolean pausesCatchUp(RewriteFacts aof, long lagBytes) {
    return aof.spareBytes() < aof.nextBaseBytes() && lagBytes > aof.nextBaseBytes() / SMALL_DIVISOR;
  }
}
