package dev.millrace.engine.admin.info;

import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.SkippedData;
import dev.millrace.engine.value.ModuleTypes;
import dev.millrace.engine.value.SourceFact;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The Persistence section of INFO.
 *
 * <p>Owned by: executor thread.
 */
public record PersistenceInfo(
    PersistenceStatus status,
    Supplier<LoadingStatus> load,
    Keyspace keyspace,
    LongSupplier clockMillis,
    RedisVersion version) {
  public InfoSection section() {
    return InfoSection.of("Persistence", this::write);
  }

  private void write(InfoWriter out) {
    LoadingStatus loading = load.get();
    long keys = keyspace.size();
    long nowMillis = clockMillis.getAsLong();
    boolean walking = status.isSaving() || status.isTakingBase();
    out.field("loading", loading.blocking());
    out.field("async_loading", loading.async());
    out.field("current_cow_peak", 0);
    out.field("current_cow_size", 0);
    out.field("current_cow_size_age", 0);
    long processed = status.keysProcessed();
    out.decimal("current_fork_perc", walking && keys > 0 ? 100.0 * processed / keys : 0);
    out.field("current_save_keys_processed", processed);
    out.field("current_save_keys_total", walking ? keys : 0);
    out.field("rdb_changes_since_last_save", status.changesSinceSave());
    out.field("rdb_bgsave_in_progress", status.isSaving());
    out.field("rdb_last_save_time", status.lastSaveMillis() / 1000);
    out.field("rdb_last_bgsave_status", status.lastSaveOk() ? "ok" : "err");
    out.field("rdb_last_bgsave_time_sec", seconds(status.lastSaveDurationMillis()));
    out.field(
        "rdb_current_bgsave_time_sec",
        status.isSaving() ? seconds(nowMillis - status.saveStartedMillis()) : -1);
    out.field("rdb_saves", status.saves());
    if (!version.isRedis70()) {
      out.field("rdb_saves_consecutive_failures", status.saveFailuresInARow());
    }
    out.field("rdb_last_cow_size", 0);
    out.field("rdb_last_load_keys_expired", status.lastLoadKeysExpired());
    out.field("rdb_last_load_keys_loaded", status.lastLoadKeys());
    out.field("aof_enabled", status.isAofEnabled());
    out.field("aof_rewrite_in_progress", status.isTakingBase());
    out.field("aof_rewrite_scheduled", status.isBaseScheduled());
    out.field("aof_last_rewrite_time_sec", seconds(status.lastBaseDurationMillis()));
    out.field(
        "aof_current_rewrite_time_sec",
        status.isTakingBase() ? seconds(nowMillis - status.baseStartedMillis()) : -1);
    out.field("aof_last_bgrewrite_status", status.lastBaseOk() ? "ok" : "err");
    out.field("aof_rewrites", status.bases());
    out.field("aof_rewrites_consecutive_failures", status.baseFailuresInARow());
    out.field("aof_last_write_status", status.lastAofWriteOk() ? "ok" : "err");
    out.field("aof_last_cow_size", 0);
    out.field("module_fork_in_progress", 0);
    out.field("module_fork_last_cow_size", 0);
    DiskStatus disk = status.disk();
    if (status.isAofEnabled()) {
      out.field("aof_current_size", status.aofBytes());
      out.field("aof_base_size", status.baseBytes());
      out.field("aof_pending_rewrite", 0);
      out.field("aof_buffer_length", disk.unwrittenBytes());
      out.field("aof_pending_bio_fsync", disk.fsyncs().inProgress());
      out.field("aof_delayed_fsync", disk.fsyncs().delayed());
      out.field("aof_last_fsync_microseconds", disk.fsyncs().lastNanos() / 1000);
      out.field("aof_current_fsync_microseconds", disk.fsyncs().currentNanos() / 1000);
      out.field("aof_durable_lag_bytes", disk.unsyncedBytes());
      out.field("aof_durable_lag_milliseconds", disk.durableLagMillis());
      out.field("aof_crash_safe", status.isCrashSafe());
      out.field("aof_bad_files", disk.badFiles());
      out.field("aof_needs_repair", disk.needsRepair());
      out.field("aof_doubtful_commands", disk.doubtfulCommands());
    }
    out.field("write_stalls", disk.stalls().count());
    out.field("write_stall_current_microseconds", disk.stalls().currentNanos() / 1000);
    out.field("write_stall_total_microseconds", disk.stalls().totalNanos() / 1000);
    for (SourceFact fact : ModuleTypes.SOURCE_FACTS) {
      String value = keyspace.sourceFacts().get(fact.auxField());
      if (!value.isEmpty()) {
        out.field(fact.infoField(), value);
      }
    }
    if (keyspace.skipped().isAllowed() || !keyspace.skipped().isEmpty()) {
      skipped(out, keyspace.skipped());
    }
    if (loading.blocking() || loading.async()) {
      loading(out, loading, nowMillis);
    }
  }

  private static void skipped(InfoWriter out, SkippedData skipped) {
    for (SkippedData.Kind kind : SkippedData.Kind.values()) {
      out.field("skipped_" + kind.label(), skipped.total(kind));
    }
    List<String> lines = skipped.lines();
    for (int i = 0; i < lines.size(); i++) {
      out.field("skipped_type" + i, lines.get(i));
    }
  }

  private void loading(InfoWriter out, LoadingStatus loading, long nowMillis) {
    long total = Math.max(0, loading.totalBytes());
    long loaded = loading.loadedBytes();
    double percent = total == 0 ? 0 : 100.0 * loaded / total;
    long elapsedMillis = nowMillis - loading.startedMillis();
    long elapsed = elapsedMillis / 1000;
    out.field("loading_start_time", (keyspace.clock().millis() - elapsedMillis) / 1000);
    out.field("loading_total_bytes", total);
    out.field("loading_rdb_used_mem", 0);
    out.field("loading_loaded_bytes", loaded);
    out.decimal("loading_loaded_perc", percent);
    out.field(
        "loading_eta_seconds", loaded == 0 ? 1 : elapsed * Math.max(0, total - loaded) / loaded);
  }

  private static long seconds(long millis) {
    return millis < 0 ? -1 : millis / 1000;
  }
}
