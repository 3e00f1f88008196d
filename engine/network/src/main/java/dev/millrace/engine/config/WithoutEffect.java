package dev.millrace.engine.config;

import java.util.Set;

/** The directives of Redis 7.0 that are validated and stored, but change nothing. */
public final class WithoutEffect {
  public static final Set<String> NAMES =
      Set.of(
          """
          activerehashing aof-disable-auto-gc aof-rewrite-incremental-fsync aof-timestamp-enabled
          aof-use-rdb-preamble aof_rewrite_cpulist bgsave_cpulist bio_cpulist crash-log-enabled
          crash-memcheck-enabled daemonize disable-thp dynamic-hz ignore-warnings
          io-threads-do-reads jemalloc-bg-thread lazyfree-lazy-eviction lazyfree-lazy-expire
          lazyfree-lazy-server-del lazyfree-lazy-user-del list-compress-depth
          maxmemory-eviction-tenacity no-appendfsync-on-rewrite proc-title-template
          rdb-del-sync-files rdb-save-incremental-fsync repl-backlog-ttl repl-disable-tcp-nodelay
          repl-diskless-sync repl-diskless-sync-delay repl-diskless-sync-max-replicas
          replica-ignore-disk-write-errors replica-lazy-flush sanitize-dump-payload
          server_cpulist set-proc-title socket-mark-id syslog-enabled syslog-facility
          syslog-ident
          """
              .strip()
              .split("\\s+"));

  private WithoutEffect() {}
}
