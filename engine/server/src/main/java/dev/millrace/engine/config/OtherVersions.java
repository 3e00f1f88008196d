package dev.millrace.engine.config;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Directives that Redis 7.0 does not know, and that stand in files of other versions of it and of
 * Valkey. Such a file starts this server too: a directive that is one of ours under another name is
 * taken as ours; one that has no meaning here is passed over, and the log names it; one that the
 * server would have to keep to, but cannot, is refused unless it is off.
 *
 * <p>Immutable; any thread.
 */
final class OtherVersions {
  private static final Map<String, String> SAME =
      Map.of(
          "primaryauth", "masterauth",
          "primaryuser", "masteruser",
          "dual-channel-replication-enabled", "repl-rdb-channel",
          "commandlog-execution-slower-than", "slowlog-log-slower-than",
          "commandlog-slow-execution-max-len", "slowlog-max-len",
          "lua-enable-insecure-api", "lua-enable-deprecated-api",
          "server-cpulist", "server_cpulist",
          "bio-cpulist", "bio_cpulist",
          "aof-rewrite-cpulist", "aof_rewrite_cpulist",
          "bgsave-cpulist", "bgsave_cpulist");

  /** The nearest that we have to a value, by directive and value. */
  private static final Map<String, String> VALUES =
      Map.of(
          "repl-diskless-load flush-before-load", "disabled",
          "repl-diskless-load flushdb", "disabled",
          "replica-full-sync-buffer-limit 0", "1gb");

  /** What they are where they ask for nothing. */
  private static final Map<String, String> ONLY_OFF =
      Map.of(
          "import-mode",
          "no",
          "preload-file",
          "",
          "tls-auth-clients-user",
          "off",
          "tls-expected-peer-name",
          "");

  /** Redis itself passes over these, whatever their value. */
  private static final Set<String> GONE =
      Set.of("list-max-ziplist-entries", "list-max-ziplist-value", "lua-replicate-commands");

  private static final Set<String> WITHOUT_MEANING =
      Arrays.stream(
              """
              active-defrag-cycle-us aof-load-corrupt-tail-max-size array-slice-size array-sparse-kmax
              array-sparse-kmin backup-sealed-ttl backupdirname client-default-resp
              cluster-bus-port-protected-mode
              cluster-compatibility-sample-ratio
              cluster-config-save-behavior cluster-manual-failover-timeout
              cluster-message-gossip-perc cluster-ping-interval
              cluster-slot-migration-handoff-max-lag-bytes cluster-slot-migration-log-max-len
              cluster-slot-migration-max-archived-tasks
              cluster-slot-migration-sync-buffer-drain-timeout
              cluster-slot-migration-write-pause-timeout cluster-slot-stats-enabled
              debug-context
              enable-debug-assert events-per-io-thread extended-redis-compatibility gopher-enabled
              hash-max-template-entries hash-min-template-entries hash-rdb-load-max-template-entries
              hash-rdb-load-min-template-entries hash-rdb-load-template-disassembly-threshold
              hash-seed io-threads-always-active key-memory-histograms
              lazyexpire-nested-arbitrary-keys locale-collate
              lookahead lua-enable-insecure-api max-new-connections-per-cycle
              max-new-tls-connections-per-cycle min-io-threads-avoid-copy-reply
              min-string-size-avoid-copy-reply min-string-size-avoid-copy-reply-threaded mptcp
              prefetch-batch-max-size rdb-version-check rdma-bind rdma-completion-vector rdma-port
              rdma-rx-size repl-mptcp req-res-logfile slot-migration-max-failover-repl-bytes
              vset-force-single-threaded-execution
              """
                  .strip()
                  .split("\\s+"))
          .collect(Collectors.toUnmodifiableSet());

  private OtherVersions() {}

  /** The name of ours that a directive has here, by its name in lower case. */
  static String nameHere(String name) {
    return SAME.getOrDefault(name, name);
  }

  /** Every such name, with ours. */
  static Map<String, String> names() {
    return SAME;
  }

  /** The value that comes nearest to one we do not have; else that value. */
  static String valueHere(String name, String value) {
    return VALUES.getOrDefault(name + " " + value.toLowerCase(java.util.Locale.ROOT), value);
  }

  /** Whether it is a value that Millrace has, and that the error texts of Redis 7.0 do not list. */
  static boolean isLaterValue(String word) {
    return word.equals("nothing") || word.endsWith("-lrm");
  }

  /** Whether a line that begins so belongs to another version. */
  static boolean isKnown(String name) {
    return GONE.contains(name) || WITHOUT_MEANING.contains(name) || ONLY_OFF.containsKey(name);
  }

  /**
   * Passes over a line of another version.
   *
   * @return whether it asked for something that the log has to say has no effect
   * @throws ConfigException when it asks for what must not be missing unnoticed
   */
  static boolean passOver(String name, List<String> arguments) throws ConfigException {
    String off = ONLY_OFF.get(name);
    if (off != null && !(arguments.size() == 1 && arguments.getFirst().equalsIgnoreCase(off))) {
      throw new ConfigException(
          "Millrace does not support this directive, and ignoring it would change the"
              + " behavior. Set it to "
              + (off.isEmpty() ? "\"\"" : off)
              + ", or remove the line");
    }
    return WITHOUT_MEANING.contains(name);
  }
}
