package dev.millrace.engine.config;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Handles directives from Valkey and from Redis versions other than 7.0, so that their
 * configuration files load. A directive is mapped to its Millrace equivalent if there is one.
 * Inapplicable directives are ignored and reported in the server log. Unsupported directives that
 * are unsafe to ignore are accepted only with their "off" value.
 *
 * <p>Immutable and thread-safe.
 */
public final class OtherVersions {
  /** The error for the ACL roles of Valkey 9.2. */
  public static final String NO_ROLES =
      "Millrace does not support ACL roles; give each user the rules of its roles";

  private static final Map<String, String> EQUIVALENT_NAMES =
      Map.ofEntries(
          Map.entry("primaryauth", "masterauth"),
          Map.entry("primaryuser", "masteruser"),
          Map.entry("dual-channel-replication-enabled", "repl-rdb-channel"),
          Map.entry("commandlog-execution-slower-than", "slowlog-log-slower-than"),
          Map.entry("commandlog-slow-execution-max-len", "slowlog-max-len"),
          Map.entry("lua-enable-insecure-api", "lua-enable-deprecated-api"),
          Map.entry("server-cpulist", "server_cpulist"),
          Map.entry("bio-cpulist", "bio_cpulist"),
          Map.entry("aof-rewrite-cpulist", "aof_rewrite_cpulist"),
          Map.entry("bgsave-cpulist", "bgsave_cpulist"),
          Map.entry("bf.bloom-capacity", "bf-initial-size"),
          Map.entry("bf.bloom-expansion", "bf-expansion-factor"),
          Map.entry("bf.bloom-fp-rate", "bf-error-rate"));

  /** Maps patterns of "directive value" that Millrace lacks to the closest supported value. */
  private static final Map<Pattern, String> VALUES =
      Map.of(
          Pattern.compile("cluster-replica-no-failover if-empty"), "no",
          Pattern.compile("rdbcompression (lzf|lz4|zstd)"), "yes",
          Pattern.compile("repl-compression 0"), "no",
          Pattern.compile("repl-compression (lz4|[1-9]|1\\d|2[0-2])"), "zstd",
          Pattern.compile("repl-diskless-load (flush-before-load|flushdb)"), "disabled",
          Pattern.compile("replica-full-sync-buffer-limit 0"), "1gb");

  /**
   * Maps each unsupported directive to its only accepted value, the one that turns the feature off.
   */
  private static final Map<String, String> ONLY_OFF =
      Map.of(
          "import-mode", "no",
          "json-auto-create-deep-paths", "no",
          "preload-file", "",
          "tls-alt-cert-file", "",
          "tls-alt-key-file", "",
          "tls-alt-key-file-pass", "",
          "tls-auth-clients-user", "off",
          "tls-expected-peer-name", "",
          "tls-groups", "");

  /** Removed directives, which Redis also ignores regardless of their value. */
  private static final Set<String> REMOVED =
      Set.of("list-max-ziplist-entries", "list-max-ziplist-value", "lua-replicate-commands");

  /** Ignored unless a plugin declares them, as none does in a Sentinel or a voter. */
  private static final Set<String> IGNORED =
      Arrays.stream(
              """
              active-defrag-cycle-us aof-load-corrupt-tail-max-size array-slice-size array-sparse-kmax
              array-sparse-kmin backup-sealed-ttl backupdirname client-default-resp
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
              hash-seed io-threads-always-active json-source-dialect key-memory-histograms
              lazyexpire-nested-arbitrary-keys locale-collate
              lookahead lua-enable-insecure-api max-new-connections-per-cycle
              max-new-tls-connections-per-cycle min-io-threads-avoid-copy-reply
              min-string-size-avoid-copy-reply min-string-size-avoid-copy-reply-threaded mptcp
              prefetch-batch-max-size rdb-version-check rdma-bind rdma-completion-vector rdma-port
              rdma-rx-size repl-mptcp req-res-logfile slot-migration-max-failover-repl-bytes
              ts-topology-events vset-force-single-threaded-execution

              bitmap-default-roaring cluster-replica-priority forkless-infrastructure-enabled
              forkless-policy hotkeys-sampling-percentage hotkeys-top-k hotkeys-window-seconds
              json-legacy-rdb-depth-limit maxclients-reserved maxmemory-scripts
              priority-preemptive-poll-interval-us priority-subnets repl-compression-max-latency
              off-cpu-tracking repl-throttling-enabled stream-stats
              """
                  .strip()
                  .split("\\s+"))
          .collect(Collectors.toUnmodifiableSet());

  /** The directives of the {@link StockModule}s that have no equivalent. */
  private static final Pattern OF_MODULES =
      Pattern.compile("(search[-.]|json\\.|bf\\.|ldap\\.|graph\\.|redisgears_2\\.)[-\\w]+");

  private OtherVersions() {}

  /** Maps a lower-case directive name to its Millrace equivalent. */
  static String translateName(String name) {
    return EQUIVALENT_NAMES.getOrDefault(name, name);
  }

  /** All foreign directive names, mapped to their Millrace equivalents. */
  static Map<String, String> names() {
    return EQUIVALENT_NAMES;
  }

  /** Maps an unsupported value to the closest supported one; returns other values unchanged. */
  public static String translateValue(String name, String value) {
    String line = name + " " + value.toLowerCase(Locale.ROOT);
    for (Map.Entry<Pattern, String> each : VALUES.entrySet()) {
      if (each.getKey().matcher(line).matches()) {
        return each.getValue();
      }
    }
    return value;
  }

  /**
   * Whether an enum value was added after Redis 7.0. Error messages omit such values to match Redis
   * 7.0.
   */
  static boolean isLaterValue(String word) {
    return word.equals("nothing") || word.endsWith("-lrm");
  }

  /** Whether the name is a known directive of another version. */
  public static boolean isKnown(String name) {
    return REMOVED.contains(name) || isIgnored(name) || ONLY_OFF.containsKey(name);
  }

  /**
   * Ignores a directive of another version.
   *
   * @return whether to log that the directive has no effect
   * @throws ConfigException if it enables a feature that is unsafe to ignore
   */
  static boolean ignore(String name, List<String> arguments) throws ConfigException {
    String off = ONLY_OFF.get(name);
    if (off != null && !(arguments.size() == 1 && arguments.getFirst().equalsIgnoreCase(off))) {
      throw new ConfigException(
          "Millrace does not support this directive, and ignoring it would change the"
              + " behavior. Set it to "
              + (off.isEmpty() ? "\"\"" : off)
              + ", or remove the line");
    }
    return isIgnored(name);
  }

  private static boolean isIgnored(String name) {
    return IGNORED.contains(name) || OF_MODULES.matcher(name).matches();
  }
}
