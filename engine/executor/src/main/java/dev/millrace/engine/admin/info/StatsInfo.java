package dev.millrace.engine.admin.info;

import dev.millrace.engine.acl.AccessControl;
import dev.millrace.engine.admin.latency.Slowlog;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.KeyspaceStatistics;
import dev.millrace.engine.pipeline.RoundStatistics;
import dev.millrace.engine.pipeline.Statistics;
import dev.millrace.engine.pubsub.Messaging;
import dev.millrace.engine.tracking.Tracking;
import java.util.concurrent.TimeUnit;

/**
 * The Stats section of INFO.
 *
 * <p>Owned by: executor thread.
 */
public final class StatsInfo {
  private static final int COMMANDS = 0;
  private static final int INPUT = 1;
  private static final int OUTPUT = 2;
  private static final int REPLICATION_INPUT = 3;
  private static final int REPLICATION_OUTPUT = 4;
  private static final int ROUNDS = 5;
  private static final int ROUND_MICROS = 6;

  private final ServerStatus server;
  private final Statistics statistics;
  private final Keyspace keyspace;
  private final Messaging messaging;
  private final Tracking tracking;
  private final Rates rates;
  private final AccessControl access;
  private final Slowlog slowlog;
  private final Config config;
  private long closedBeforeReset;
  private long skippedBeforeReset;

  public StatsInfo(
      ServerStatus server,
      Statistics statistics,
      Keyspace keyspace,
      Messaging messaging,
      Tracking tracking,
      AccessControl access,
      Slowlog slowlog,
      Config config) {
    this.slowlog = slowlog;
    this.access = access;
    this.config = config;
    this.server = server;
    this.statistics = statistics;
    this.keyspace = keyspace;
    this.messaging = messaging;
    this.tracking = tracking;
    this.rates =
        new Rates(
            statistics::commands,
            server::networkInputBytes,
            server::networkOutputBytes,
            server::replicationInputBytes,
            server::replicationOutputBytes,
            statistics.rounds()::rounds,
            statistics.rounds()::micros);
  }

  public InfoSection section() {
    return InfoSection.of("Stats", this::write);
  }

  /** The job that samples the instantaneous rates, ten times a second. */
  public Rates rates() {
    return rates;
  }

  /** Resets the command and keyspace counters for CONFIG RESETSTAT. */
  public void reset() {
    statistics.reset();
    access.resetStatistics();
    slowlog.resetStatistics();
    closedBeforeReset = messaging.outbox().closedCount();
    skippedBeforeReset = messaging.pubSub().skippedCount();
    keyspace.statistics().reset();
  }

  private void write(InfoWriter out) {
    KeyspaceStatistics keys = keyspace.statistics();
    out.field("total_connections_received", statistics.connections());
    out.field("total_commands_processed", statistics.commands());
    out.field("instantaneous_ops_per_sec", rates.perSecond(COMMANDS));
    out.field("total_net_input_bytes", server.networkInputBytes());
    out.field("total_net_output_bytes", server.networkOutputBytes());
    out.field("total_net_repl_input_bytes", server.replicationInputBytes());
    out.field("total_net_repl_output_bytes", server.replicationOutputBytes());
    out.decimal("instantaneous_input_kbps", rates.perSecond(INPUT) / 1024.0);
    out.decimal("instantaneous_output_kbps", rates.perSecond(OUTPUT) / 1024.0);
    out.decimal("instantaneous_input_repl_kbps", rates.perSecond(REPLICATION_INPUT) / 1024.0);
    out.decimal("instantaneous_output_repl_kbps", rates.perSecond(REPLICATION_OUTPUT) / 1024.0);
    out.field("rejected_connections", statistics.rejectedConnections());
    out.field("sync_full", server.fullSyncs());
    out.field("sync_partial_ok", server.partialSyncs());
    out.field("sync_partial_err", server.partialSyncsRefused());
    if (!config.server.redisVersion.value().isRedis70()) {
      out.field("expired_subkeys", keys.expiredFields());
    }
    out.field("expired_keys", keys.expiredKeys());
    out.decimal("expired_stale_perc", keys.expiredStaleFraction() * 100);
    out.field("expired_time_cap_reached_count", keys.expireTimeCapReached());
    out.field("expire_cycle_cpu_milliseconds", TimeUnit.NANOSECONDS.toMillis(keys.expiryNanos()));
    out.field("evicted_keys", keys.evictedKeys());
    out.field("evicted_clients", statistics.evictedClients());
    out.field("total_eviction_exceeded_time", 0);
    out.field("current_eviction_exceeded_time", 0);
    out.field("keyspace_hits", keys.hits());
    out.field("keyspace_misses", keys.misses());
    out.field("pubsub_channels", messaging.pubSub().channels());
    out.field("pubsub_patterns", messaging.pubSub().patterns());
    out.field("pubsubshard_channels", messaging.pubSub().shardChannels());
    out.field("pubsub_skipped_messages", messaging.pubSub().skippedCount() - skippedBeforeReset);
    // Millrace does not fork. The fork fields instead report how long the last snapshot took to
    // start, and how many snapshots were started.
    out.field("latest_fork_usec", TimeUnit.NANOSECONDS.toMicros(server.lastSnapshotPauseNanos()));
    out.field("total_forks", server.snapshotsStarted());
    out.field("migrate_cached_sockets", statistics.migrateSockets().get());
    out.field("slave_expires_tracked_keys", keyspace.locallyExpiring());
    out.field("active_defrag_hits", keys.defragHits());
    out.field("active_defrag_misses", keys.defragMisses());
    out.field("active_defrag_key_hits", keys.defragKeyHits());
    out.field("active_defrag_key_misses", keys.defragKeyMisses());
    out.field("total_active_defrag_time", TimeUnit.NANOSECONDS.toMillis(keys.defragNanos()));
    out.field(
        "current_active_defrag_time", TimeUnit.NANOSECONDS.toMillis(keys.currentDefragNanos()));
    out.field("tracking_total_keys", tracking.totalKeys());
    out.field("tracking_total_items", tracking.totalItems());
    out.field("tracking_total_prefixes", tracking.totalPrefixes());
    out.field("unexpected_error_replies", statistics.unexpectedErrorReplies());
    out.field("total_error_replies", statistics.errorReplies());
    out.field("internal_errors", statistics.internalErrors());
    out.field("dump_payload_sanitizations", 0);
    out.field("total_reads_processed", server.networkReads());
    out.field("total_writes_processed", server.networkWrites());
    out.field("io_threaded_reads_processed", 0);
    out.field("io_threaded_writes_processed", 0);
    out.field("reply_buffer_shrinks", 0);
    out.field("reply_buffer_expands", 0);
    if (!config.server.redisVersion.value().isRedis70()) {
      writeLaterFields(out, keys);
      writeRounds(out, statistics.rounds());
    }
  }

  private void writeRounds(InfoWriter out, RoundStatistics rounds) {
    long perSecond = rates.perSecond(ROUNDS);
    out.field("eventloop_cycles", rounds.rounds());
    out.field("eventloop_duration_sum", rounds.micros());
    out.field("eventloop_duration_cmd_sum", rounds.commandMicros());
    out.field("instantaneous_eventloop_cycles_per_sec", perSecond);
    out.field(
        "instantaneous_eventloop_duration_usec",
        rates.perSecond(ROUND_MICROS) / Math.max(1, perSecond));
    out.field("eventloop_cycles_with_clients_processing", rounds.roundsWithBatches());
    out.field("total_client_processing_events", rounds.batches());
    out.field("avg_pipeline_length_sum", rounds.commands());
    out.field("avg_pipeline_length_cnt", rounds.batches());
    out.decimal("avg_pipeline_length", (double) rounds.commands() / Math.max(1, rounds.batches()));
  }

  private void writeLaterFields(InfoWriter out, KeyspaceStatistics keys) {
    out.field("expired_keys_active", keys.activelyExpiredKeys());
    out.field("expired_subkeys_active", keys.activelyExpiredFields());
    out.field("client_query_buffer_limit_disconnections", statistics.queryBufferDisconnections());
    out.field("evicted_scripts", statistics.evictedScripts());
    out.field(
        "client_output_buffer_limit_disconnections",
        messaging.outbox().closedCount() - closedBeforeReset);
    access.denials().forEach(out::field);
    slowlog.writeStatistics(out);
  }
}
