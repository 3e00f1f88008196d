package dev.millrace.engine.following;

import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.core.CatchUp;
import dev.millrace.engine.core.DataAge;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.following.age.AgeWatch;
import dev.millrace.engine.following.delay.Delay;
import dev.millrace.engine.following.delay.DelayedApply;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.following.link.LinkState;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.link.PositionProbe;
import dev.millrace.engine.following.queue.MasterStreamQueue;
import dev.millrace.engine.following.rollback.RollbackProgress;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.promotion.PromotionRequest;
import dev.millrace.engine.promotion.PromotionRequest.Kind;
import dev.millrace.engine.promotion.PromotionRequest.Mechanism;
import dev.millrace.engine.promotion.PromotionRule;
import java.util.function.LongSupplier;

/**
 * Writes the INFO REPLICATION fields about a replica's master link and replication progress.
 *
 * <p>Owned by: executor thread.
 */
final class MasterFacts {
  private final ReplicationSettings settings;
  private final RedisVersion version;
  private final CurrentLink current;
  private final MasterStreamQueue queue;
  private final ReplicaCondition condition;
  private final Delay delay;
  private final ReplicationStream stream;
  private final LongSupplier clockMillis;
  private final RollbackProgress rollback;
  private final AgeWatch ageWatch;

  MasterFacts(
      Config config,
      CurrentLink current,
      MasterStreamQueue queue,
      ReplicaCondition condition,
      Delay delay,
      ReplicationStream stream,
      LongSupplier clockMillis,
      RollbackProgress rollback,
      AgeWatch ageWatch) {
    this.settings = config.replication;
    this.version = config.server.redisVersion.value();
    this.current = current;
    this.queue = queue;
    this.condition = condition;
    this.delay = delay;
    this.stream = stream;
    this.clockMillis = clockMillis;
    this.rollback = rollback;
    this.ageWatch = ageWatch;
  }

  /** Writes the fields that only a replica has. */
  void write(InfoWriter out, ReplicaRole role) {
    MasterLink link = role.link();
    if (link == null) {
      return;
    }
    ageWatch.update();
    writeLink(out, settings.replicaof.value(), link);
    ageWatch.write(out);
    out.field("replica_last_write_offset", stream.writesEnd());
    if (!version.isRedis70()) {
      link.history().write(out);
      out.field("replica_full_sync_buffer_size", link.streamAheadBytes());
    }
    if (link.isCompressed()) {
      out.field("master_link_compression", "zstd");
    }
    rollback.write(out);

    String stuckReason = condition.stuckReason();
    if (stuckReason != null) {
      out.field("repl_stuck", 1);
      out.field("repl_stuck_reason", stuckReason);
    }
    if (condition.lacksWrite()) {
      out.field("repl_differs", 1);
    }
    // Report priority 0 if this replica must not be promoted. Both Millrace and Redis Sentinels
    // skip replicas with that priority.
    boolean isFit =
        PromotionRule.consents(
            role.facts(), PromotionRequest.ofAnyAge(Mechanism.SENTINEL, Kind.AUTOMATIC));
    long priority = isFit ? settings.replicaPriority.value() : 0;
    out.field("slave_priority", condition.hasSynced() ? priority : 0);
    if (!condition.hasSynced()) {
      // Our own Sentinel may know better, or be told to accept the loss.
      out.field("replica_priority_after_sync", priority);
    }
    out.field("slave_read_only", settings.replicaReadOnly.value() ? 1 : 0);
    out.field("replica_announced", settings.replicaAnnounced.value() && !role.isHidden() ? 1 : 0);
    DelayedApply delayed = delay.delayedApply();
    if (delayed != null) {
      out.field("repl_apply_delay", settings.replApplyDelay.value());
      out.field("repl_apply_state", delayed.state());
      out.field("repl_applied_offset", delayed.appliedOffset());
      out.field("repl_apply_behind_bytes", stream.offset() - delayed.appliedOffset());
      out.field("repl_apply_until", settings.replApplyUntil.value());
    }
    if (condition.lacksKeys()) {
      out.field("repl_sync_less", 1);
      out.field("repl_sync_less_failed_commands", condition.failedForMissingKeys());
    }
  }

  private void writeLink(InfoWriter out, ReplicaOf master, MasterLink link) {
    boolean syncing = link.state() == LinkState.SYNC;
    out.field("master_host", master.host());
    out.field("master_port", master.port());
    out.field("master_link_status", current.isConnected() ? "up" : "down");
    out.field("master_last_io_seconds_ago", link.silentSeconds());
    out.field("master_sync_in_progress", syncing ? 1 : 0);
    out.field("slave_read_repl_offset", stream.offset() + queue.waitingBytes());
    out.field("slave_repl_offset", stream.offset());
    if (syncing) {
      out.field("master_sync_total_bytes", Math.max(0, link.rdbBytes()));
      out.field("master_sync_read_bytes", link.rdbBytesRead());
      out.field("master_sync_left_bytes", Math.max(0, link.rdbBytes()) - link.rdbBytesRead());
      out.field("master_sync_stream_ahead_bytes", link.streamAheadBytes());
      out.field("master_sync_last_io_seconds_ago", link.silentSeconds());
    }
    long staleSeconds = staleSeconds(link);
    long absentSeconds = staleSeconds >= 0 ? staleSeconds : downSeconds(link);
    if (!current.isConnected() || absentSeconds >= 0) {
      out.field("master_link_down_since_seconds", absentSeconds);
    }
    if (!current.isConnected()) {
      out.field("master_link_was_up", link.wasLost());
      if (!link.downReason().isEmpty()) {
        out.field("master_link_down_reason", link.downReason());
      }
    }
  }

  private long downSeconds(MasterLink link) {
    return current.isConnected() || !link.wasLost() ? -1 : link.history().outageMillis() / 1000;
  }

  /**
   * Returns how many seconds this replica's data is out of date. Returns -1 if that is unknown, or
   * if there is no lag or outage to report.
   *
   * <p>INFO reports the result as {@code master_link_down_since_seconds}, even while the link is
   * up. That keeps Sentinels from promoting a stale replica, because they skip replicas with a high
   * value in that field.
   */
  private long staleSeconds(MasterLink link) {
    long millis = condition.age().stalenessMillis();
    boolean isCurrent = millis < CatchUp.CAUGHT_UP_MILLIS && !condition.age().isStale();
    if (millis == DataAge.UNKNOWN || (isCurrent && downSeconds(link) < 0)) {
      return -1;
    }
    // We poll the master's offset once a second, so even a caught-up replica can appear a second
    // behind. Subtract that second. The age may also be infinite (DataAge.UNBOUNDED); report the
    // time since 1970 in that case.
    return Math.clamp(millis - PositionProbe.PERIOD_MILLIS, 0, clockMillis.getAsLong()) / 1000;
  }
}
