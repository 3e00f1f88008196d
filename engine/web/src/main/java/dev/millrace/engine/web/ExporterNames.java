package dev.millrace.engine.web;

import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maps INFO fields to redis_exporter's metric names, without the {@code redis_} prefix. Each table
 * entry is {@code field=metric}, or just the field if both names are equal. Fields that Millrace
 * does not measure are left out.
 */
final class ExporterNames {
  /**
   * Fields that are exported only under their redis_exporter name, with no {@code millrace_}
   * metric.
   */
  private static final Map<String, String> SOLE =
      table(
          """
          aof_enabled blocked_clients cluster_enabled connected_clients connected_slaves
          evicted_keys=evicted_keys_total expired_keys=expired_keys_total
          instantaneous_ops_per_sec keyspace_hits=keyspace_hits_total
          keyspace_misses=keyspace_misses_total latest_fork_usec master_repl_offset
          maxclients=max_clients maxmemory=memory_max_bytes mem_fragmentation_ratio
          pubsub_channels pubsub_patterns rdb_changes_since_last_save
          rdb_last_save_time=rdb_last_save_timestamp_seconds
          rejected_connections=rejected_connections_total
          repl_backlog_size=replication_backlog_bytes slave_repl_offset
          sync_full=replica_resyncs_full sync_partial_err=replica_partial_resync_denied
          sync_partial_ok=replica_partial_resync_accepted
          total_commands_processed=commands_processed_total
          total_connections_received=connections_received_total total_error_replies
          total_net_input_bytes=net_input_bytes_total
          total_net_output_bytes=net_output_bytes_total uptime_in_seconds
          used_cpu_sys=cpu_sys_seconds_total used_cpu_user=cpu_user_seconds_total
          used_memory=memory_used_bytes used_memory_lua=memory_used_lua_bytes
          used_memory_peak=memory_used_peak_bytes used_memory_rss=memory_used_rss_bytes

          aof_last_bgrewrite_status aof_last_write_status rdb_last_bgsave_status

          client_query_buffer_limit_disconnections=client_query_buffer_limit_disconnections_total
          eventloop_cycles=eventloop_cycles_total
          eventloop_duration_cmd_sum=eventloop_duration_cmd_sum_usec_total
          eventloop_duration_sum=eventloop_duration_sum_usec_total
          instantaneous_eventloop_cycles_per_sec instantaneous_eventloop_duration_usec

          sentinel_masters sentinel_running_scripts sentinel_scripts_queue_length
          sentinel_simulate_failure_flags sentinel_tilt
          """);

  /** Fields that are exported under both their redis_exporter name and a {@code millrace_} name. */
  private static final Map<String, String> ADDITIONAL =
      table(
          """
          configured_hz hz io_threads_active process_id

          client_recent_max_input_buffer=client_recent_max_input_buffer_bytes
          client_recent_max_output_buffer=client_recent_max_output_buffer_bytes
          cluster_connections pubsub_clients total_blocking_keys total_blocking_keys_on_nokey
          total_watched_keys tracking_clients watching_clients

          active_defrag_running allocator_active=allocator_active_bytes
          allocator_allocated=allocator_allocated_bytes allocator_frag_bytes allocator_frag_ratio
          allocator_resident=allocator_resident_bytes lazyfree_pending_objects lazyfreed_objects
          mem_aof_buffer=mem_aof_buffer_bytes mem_clients_normal mem_clients_slaves
          mem_cluster_links=mem_cluster_links_bytes mem_fragmentation_bytes
          mem_not_counted_for_evict=mem_not_counted_for_eviction_bytes
          mem_replication_backlog=mem_replication_backlog_bytes
          mem_total_replication_buffers=mem_total_replication_buffers_bytes
          number_of_cached_scripts number_of_functions number_of_libraries
          total_system_memory=total_system_memory_bytes
          used_memory_dataset=memory_used_dataset_bytes
          used_memory_functions=memory_used_functions_bytes
          used_memory_overhead=memory_used_overhead_bytes
          used_memory_scripts=memory_used_scripts_bytes
          used_memory_scripts_eval=memory_used_scripts_eval_bytes
          used_memory_startup=memory_used_startup_bytes
          used_memory_vm_eval=memory_used_vm_eval_bytes
          used_memory_vm_functions=memory_used_vm_functions_bytes
          used_memory_vm_total=memory_used_vm_total

          aof_base_size=aof_base_size_bytes aof_buffer_length
          aof_current_rewrite_time_sec=aof_current_rewrite_duration_sec
          aof_current_size=aof_current_size_bytes aof_delayed_fsync
          aof_last_cow_size=aof_last_cow_size_bytes
          aof_last_rewrite_time_sec=aof_last_rewrite_duration_sec aof_pending_bio_fsync
          aof_pending_rewrite aof_rewrite_in_progress aof_rewrite_scheduled async_loading
          loading=loading_dump_file module_fork_in_progress module_fork_last_cow_size
          rdb_bgsave_in_progress rdb_current_bgsave_time_sec=rdb_current_bgsave_duration_sec
          rdb_last_bgsave_time_sec=rdb_last_bgsave_duration_sec
          rdb_last_cow_size=rdb_last_cow_size_bytes
          rdb_last_load_keys_expired=rdb_last_load_expired_keys
          rdb_last_load_keys_loaded=rdb_last_load_loaded_keys rdb_saves=rdb_saves_total

          acl_access_denied_auth=acl_access_denied_auth_total
          acl_access_denied_channel=acl_access_denied_channel_total
          acl_access_denied_cmd=acl_access_denied_cmd_total
          acl_access_denied_key=acl_access_denied_key_total
          active_defrag_hits=defrag_hits active_defrag_key_hits=defrag_key_hits
          active_defrag_key_misses=defrag_key_misses active_defrag_misses=defrag_misses
          client_output_buffer_limit_disconnections=client_output_buffer_limit_disconnections_total
          evicted_clients=evicted_clients_total evicted_scripts=evicted_scripts_total
          expire_cycle_cpu_milliseconds=expire_cycle_cpu_time_ms_total
          expired_stale_perc=expired_stale_percentage expired_subkeys=expired_subkeys_total
          expired_time_cap_reached_count=expired_time_cap_reached_total
          migrate_cached_sockets=migrate_cached_sockets_total pubsubshard_channels
          slave_expires_tracked_keys total_net_repl_input_bytes=net_repl_input_bytes_total
          total_net_repl_output_bytes=net_repl_output_bytes_total total_reads_processed
          total_writes_processed tracking_total_items tracking_total_keys tracking_total_prefixes
          unexpected_error_replies

          repl_backlog_active=repl_backlog_is_active repl_backlog_first_byte_offset
          repl_backlog_histlen=repl_backlog_history_bytes second_repl_offset slave_priority

          used_cpu_sys_children=cpu_sys_children_seconds_total
          used_cpu_sys_main_thread=cpu_sys_main_thread_seconds_total
          used_cpu_user_children=cpu_user_children_seconds_total
          used_cpu_user_main_thread=cpu_user_main_thread_seconds_total
          """);

  private ExporterNames() {}

  /** Returns redis_exporter's metric name for an INFO field, or null if it has none. */
  static @Nullable String of(String field) {
    return SOLE.getOrDefault(field, ADDITIONAL.get(field));
  }

  static boolean isOnlyName(String field) {
    return SOLE.containsKey(field);
  }

  private static Map<String, String> table(String entries) {
    return Stream.of(entries.strip().split("\\s+"))
        .map(entry -> entry.split("="))
        .collect(Collectors.toUnmodifiableMap(pair -> pair[0], pair -> pair[pair.length - 1]));
  }
}
