package dev.millrace.engine.config;

import dev.millrace.engine.glob.GlobPattern;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * All configuration directives: those of Redis 7.0, with the same names, defaults, ranges and error
 * messages, and our own, such as {@code aof-segment-size}, {@code aof-retention-size}, {@code
 * aof-retention-time}, {@code repl-log-max-gap-percent} and {@code io-transport}. One default
 * differs: {@code appendonly} is yes.
 *
 * <p>Any single-node redis.conf is accepted. A directive that does not apply to Millrace (for
 * example {@code aof-use-rdb-preamble}, {@code repl-backlog-ttl}, {@code jemalloc-bg-thread}, the
 * CPU lists, {@code proc-title-template}) is validated, stored, shown by CONFIG GET and rewritten,
 * but has no effect. {@link StockModule} handles {@code loadmodule}. {@link OtherVersions} handles
 * directives from other versions. {@code user} and {@code rename-command} lines are stored for the
 * server to apply.
 *
 * <p>Strings are ISO-8859-1, one char per byte.
 *
 * <p>Written by: the startup thread, then the executor thread. Any thread may read directives.
 */
public final class Config {
  private static final int SENTINEL_PORT = 26379;

  private final Mode mode;
  private final Map<String, Directive> byName = new HashMap<>();
  private final List<Directive> all;

  public final NetworkSettings network;
  public final MemorySettings memory;
  public final PersistenceSettings persistence;
  public final ReplicationSettings replication;
  public final EncodingSettings encodings;
  public final ServerSettings server;
  public final TlsSettings tls;
  public final ClusterSettings cluster;
  public final ConsensusSettings consensus;

  private final List<List<String>> userLines = new ArrayList<>();
  private final Set<String> includedUsers = new HashSet<>();
  private final List<List<String>> renameLines = new ArrayList<>();
  private final Set<String> ignoredDirectives = new LinkedHashSet<>();
  private final Set<String> notices = new LinkedHashSet<>();
  private final Set<String> warnings = new LinkedHashSet<>();
  private @Nullable Path file;
  private String loadedText = "";

  /** Creates the default configuration of a standalone server. */
  public Config() {
    this(Mode.STANDALONE, declare -> {});
  }

  /**
   * Creates a configuration with default values.
   *
   * @param mode the server mode
   * @param extraDirectives declares additional directives, such as those of plugins
   */
  public Config(Mode mode, Consumer<Declarations> extraDirectives) {
    this(mode, extraDirectives, FileSystems.getDefault());
  }

  /** Creates a default configuration whose {@code dir} is on the given file system. */
  public Config(Mode mode, Consumer<Declarations> extraDirectives, FileSystem files) {
    this.mode = mode;
    Declarations declare = new Declarations();
    network = new NetworkSettings(declare);
    server = new ServerSettings(declare);
    persistence = new PersistenceSettings(declare, files);
    replication = new ReplicationSettings(declare);
    memory = new MemorySettings(declare);
    encodings = new EncodingSettings(declare, server.redisVersion);
    tls = new TlsSettings(declare);
    cluster = new ClusterSettings(declare);
    consensus = new ConsensusSettings(declare);
    extraDirectives.accept(declare);
    if (!mode.hasDataset()) {
      network.port.value(SENTINEL_PORT);
    }
    if (mode == Mode.SENTINEL) {
      // Turn protected mode off, because other Sentinels and clients must be able to connect.
      network.protectedMode.value(false);
    }
    all = Collections.unmodifiableList(declare.all());
    for (Directive directive : all) {
      register(directive.name(), directive);
      String alias = directive.alias();
      if (alias != null) {
        register(alias, directive);
      }
    }
  }

  /**
   * Disables persistence and replication if this server is a Sentinel or voter, which has no
   * dataset. Overrides the configuration file.
   */
  void disableDatasetSettings() {
    if (!mode.hasDataset()) {
      persistence.appendonly.value(false);
      persistence.save.value(List.of());
      replication.replicaof.value(ReplicaOf.NO_ONE);
      List.of(persistence.appendonly, persistence.save, replication.replicaof)
          .forEach(Directive::markInapplicable);
    }
  }

  /**
   * Disables {@code replicaof} if the cluster or the consensus voters decide which node is the
   * master.
   *
   * @return an error message if other settings conflict with cluster mode or consensus; otherwise
   *     null
   */
  @Nullable String disableReplicaofIfManaged() {
    boolean usesConsensus = mode.hasDataset() && consensus.isOn();
    if (!cluster.enabled.value() && !usesConsensus) {
      return null;
    }
    if (replication.replicaof.value().isSet()) {
      return usesConsensus
          ? "replicaof directive not allowed with consensus-voters: the voters elect the master"
          : "replicaof directive not allowed in cluster mode";
    }
    replication.replicaof.markInapplicable();
    return usesConsensus ? consensus.applyConstraints(replication, persistence, cluster) : null;
  }

  /** Returns an error message if the cluster bus is open although that was forbidden, or null. */
  @Nullable String busProtectionFault() {
    return cluster.enabled.value() && cluster.busPortProtectedMode.value() && !tls.cluster.value()
        ? "cluster-bus-port-protected-mode forbids a cluster bus without authentication: set"
            + " tls-cluster yes"
        : null;
  }

  private void register(String name, Directive directive) {
    if (byName.put(name, directive) != null) {
      throw new IllegalStateException("declared twice: " + name);
    }
  }

  /** The effective server mode. */
  public Mode mode() {
    return mode == Mode.STANDALONE && cluster.enabled.value() ? Mode.CLUSTER : mode;
  }

  /** Every directive, in the order of declaration. */
  public List<Directive> all() {
    return all;
  }

  /** Finds a directive by name or alias, ignoring case; returns null if there is none. */
  public @Nullable Directive find(String name) {
    return byName.get(OtherVersions.translateName(name.toLowerCase(Locale.ROOT)));
  }

  /** The tokenized {@code user} lines, for the ACL subsystem. */
  public List<List<String>> userLines() {
    return Collections.unmodifiableList(userLines);
  }

  /** The tokenized {@code rename-command} lines, for the command table. */
  public List<List<String>> renameLines() {
    return Collections.unmodifiableList(renameLines);
  }

  /** The names of the users that an included file defines. */
  public Set<String> includedUsers() {
    return Collections.unmodifiableSet(includedUsers);
  }

  void addIncludedUser(String name) {
    includedUsers.add(name);
  }

  void addRenameLine(List<String> words) {
    renameLines.add(List.copyOf(words));
  }

  void addUserLine(List<String> words) {
    userLines.add(List.copyOf(words));
  }

  /** Server log messages about directives that were ignored or reinterpreted. */
  public List<String> notices() {
    List<String> all = new ArrayList<>(notices);
    if (!ignoredDirectives.isEmpty()) {
      all.add(
          "Ignoring directives that have no effect in Millrace: "
              + String.join(", ", ignoredDirectives));
    }
    if (persistence.aofTimestampEnabled.value()) {
      all.add(
          "aof-timestamp-enabled adds no annotations to the AOF, because its ledger already"
              + " records timestamps. For point-in-time recovery, run millrace aof truncate DIR"
              + " --time TIME");
    }
    return all;
  }

  /** Server log warnings about modules and module arguments that Millrace lacks. */
  public List<String> warnings() {
    return List.copyOf(warnings);
  }

  void addWarning(String warning) {
    warnings.add(warning);
  }

  void addIgnored(String name) {
    ignoredDirectives.add(name);
  }

  void addNotice(String notice) {
    notices.add(notice);
  }

  /** Absolute path of the configuration file, or null. */
  public @Nullable Path file() {
    return file;
  }

  /** What that file held at the start; empty without one. */
  String loadedText() {
    return loadedText;
  }

  void file(Path absolutePath, String text) {
    this.file = absolutePath;
    this.loadedText = text;
  }

  /**
   * Implements CONFIG GET.
   *
   * @param patterns case-insensitive names, or globs that match names and aliases
   * @return the values by name; an exact name keeps the case used in the request
   */
  public Map<String, String> get(List<String> patterns) {
    Map<String, String> found = new LinkedHashMap<>();
    Set<String> lowerCaseNames = new HashSet<>();
    for (String pattern : patterns) {
      if (!GlobPattern.isPattern(pattern)) {
        Directive directive = find(pattern);
        if (directive != null && lowerCaseNames.add(pattern.toLowerCase(Locale.ROOT))) {
          found.put(pattern, directive.text());
        }
        continue;
      }
      GlobPattern glob = GlobPattern.ignoringCase(pattern);
      for (Directive directive : all) {
        String alias = directive.alias();
        if (!directive.isHidden()
            && glob.matches(directive.name())
            && lowerCaseNames.add(directive.name())) {
          found.put(directive.name(), directive.text());
        }
        if (!directive.isHidden()
            && alias != null
            && glob.matches(alias)
            && lowerCaseNames.add(alias)) {
          found.put(alias, directive.text());
        }
      }
    }
    return found;
  }

  /**
   * CONFIG SET: sets and applies the values atomically.
   *
   * @param namesAndValues alternating names and values
   * @param allowProtected whether the caller may set protected directives
   * @throws ConfigException with the full error message, without the error code
   */
  public void set(List<String> namesAndValues, boolean allowProtected) throws ConfigException {
    List<Directive> directives = new ArrayList<>();
    Set<String> names = new LinkedHashSet<>();
    for (int i = 0; i < namesAndValues.size(); i += 2) {
      String name = namesAndValues.get(i);
      Directive directive = find(name);
      if (directive == null) {
        throw new ConfigException(
            "Unknown option or number of arguments for CONFIG SET - '" + name + "'");
      }
      if (directive.isImmutable()) {
        throw failed(name, "can't set immutable config");
      }
      if (directive.isProtected() && !allowProtected) {
        throw failed(name, "can't set protected config");
      }
      if (!names.add(name.toLowerCase(Locale.ROOT))) {
        throw failed(name, "duplicate parameter");
      }
      directives.add(directive);
    }
    List<Object> before = directives.stream().map(Directive::snapshot).toList();
    for (int i = 0; i < directives.size(); i++) {
      try {
        Directive directive = directives.get(i);
        setOne(
            directive,
            OtherVersions.translateValue(directive.name(), namesAndValues.get(2 * i + 1)));
      } catch (ConfigException refused) {
        restore(directives, before, i - 1);
        throw failed(namesAndValues.get(2 * i), refused.text());
      }
    }
    String fault = busProtectionFault();
    if (fault != null) {
      restore(directives, before, directives.size() - 1);
      throw failed(namesAndValues.getFirst(), fault);
    }
    apply(directives, before, namesAndValues);
  }

  private static void setOne(Directive directive, String value) throws ConfigException {
    if (!directive.takesManyArguments()) {
      directive.set(List.of(value));
    } else if (value.isEmpty()) {
      directive.set(List.of());
    } else {
      directive.set(Arrays.asList(value.split(" ", -1)));
    }
  }

  private static void apply(
      List<Directive> directives, List<Object> before, List<String> namesAndValues)
      throws ConfigException {
    Set<Directive.Applier> appliers = new LinkedHashSet<>();
    for (int i = 0; i < directives.size(); i++) {
      Directive directive = directives.get(i);
      Directive.Applier applier = directive.applier();
      boolean changed = directive.namesFile() || !directive.snapshot().equals(before.get(i));
      if (applier == null || !changed || !appliers.add(applier)) {
        continue;
      }
      try {
        applier.apply();
      } catch (ConfigException refused) {
        restore(directives, before, directives.size() - 1);
        reapply(appliers);
        throw failed(namesAndValues.get(2 * i), refused.text());
      }
    }
  }

  private static void restore(List<Directive> directives, List<Object> before, int last) {
    // Restore in reverse order, so that a directive set twice (by name and by alias) gets its
    // oldest value.
    for (int i = last; i >= 0; i--) {
      directives.get(i).restore(before.get(i));
    }
  }

  private static void reapply(Set<Directive.Applier> appliers) {
    for (Directive.Applier applier : appliers) {
      try {
        applier.apply();
      } catch (ConfigException refusedOldValue) {
        // We are undoing a failed CONFIG SET, and cannot apply the old value either. That value
        // worked a moment ago, so the cause is outside the server. Keep the old value and log a
        // warning.
        org.slf4j.LoggerFactory.getLogger(Config.class)
            .warn("Cannot restore the previous value of a setting: {}", refusedOldValue.text());
      }
    }
  }

  private static ConfigException failed(String name, String why) {
    return new ConfigException(
        "CONFIG SET failed (possibly related to argument '" + name + "') - " + why);
  }
}
