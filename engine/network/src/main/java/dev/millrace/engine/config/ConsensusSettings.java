package dev.millrace.engine.config;

import static dev.millrace.engine.config.Declarations.Trait.IMMUTABLE;
import static dev.millrace.engine.config.Declarations.Trait.MANY_ARGUMENTS;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The directives for consensus mode, used by both voters and data nodes. In this mode, voter
 * processes run Raft to elect one of the data nodes as the leader.
 */
public final class ConsensusSettings {
  private static final int TIMEOUT_MIN = 100;
  private static final int TIMEOUT_MAX = 600_000;
  private static final int VOTERS_MAX = 9;
  private static final int PORT_MAX = 65535;

  /** Which slow followers a leader dismisses from the in-sync replicas. */
  public enum DismissSlow {
    /** Those with a slow disk or executor, or with a link that is much slower than it was. */
    DEGRADED,
    /** Also those that are merely distant, in whatever zone. */
    ALL,
    NONE
  }

  /** The voters' addresses. An empty list disables consensus. */
  public final ValueDirective<List<ReplicaOf>> voters;

  /** The name of this node's consensus group. */
  public final TextDirective group;

  /** Milliseconds for which a leader must be silent before it can be replaced. */
  public final NumberDirective timeout;

  /** Whether a non-leader serves possibly stale reads. */
  public final BooleanDirective staleReads;

  /**
   * Enables reads from followers. On a data node, this setting allows linearizable reads while the
   * node is a follower. On a voter, it makes the voter tell clients about the followers.
   */
  public final BooleanDirective followerReads;

  /** Which slow followers this node dismisses while it leads. */
  public final ChoiceDirective<DismissSlow> dismissSlow;

  ConsensusSettings(Declarations declare) {
    voters =
        declare.value("consensus-voters", new Addresses(), List.of(), IMMUTABLE, MANY_ARGUMENTS);
    group = declare.text("consensus-group", "main", ConsensusSettings::groupName, IMMUTABLE);
    timeout = declare.integer("consensus-timeout", 1000, TIMEOUT_MIN, TIMEOUT_MAX, IMMUTABLE);
    staleReads = declare.bool("consensus-stale-reads", false);
    followerReads = declare.bool("consensus-follower-reads", false);
    dismissSlow = declare.choice("consensus-dismiss-slow", DismissSlow.DEGRADED);
  }

  /** Whether voters elect the leader. */
  public boolean isOn() {
    return !voters.value().isEmpty();
  }

  /**
   * Adjusts and locks the other settings as consensus requires.
   *
   * @return an error message if the configuration conflicts with consensus, or null
   */
  @Nullable String applyConstraints(
      ReplicationSettings replication, PersistenceSettings persistence, ClusterSettings cluster) {
    if (!persistence.appendonly.value()) {
      return "consensus-voters requires appendonly yes: a write is acknowledged only once it is"
          + " on disk";
    }
    if (!persistence.appendfsync.isExplicit()) {
      persistence.appendfsync.value(PersistenceSettings.AppendFsync.ALWAYS);
    } else if (persistence.appendfsync.value() != PersistenceSettings.AppendFsync.ALWAYS) {
      return "consensus-voters requires appendfsync always: a write is acknowledged only once"
          + " it is on disk";
    }
    if (replication.replApplyDelay.value() != 0 || replication.replSyncLess.value()) {
      return "consensus-voters cannot be combined with repl-apply-delay or repl-sync-less:"
          + " every node needs the complete, current dataset";
    }
    if (persistence.skipUnsupportedTypes.value()) {
      return "consensus-voters cannot be combined with skip-unsupported-types: every node needs the complete dataset";
    }
    replication.replApplyDelay.markImmutable();
    replication.replSyncLess.markImmutable();
    persistence.appendonly.markImmutable();
    persistence.appendfsync.markImmutable();
    // Disable the cluster's own failover and replica migration.
    cluster.replicaNoFailover.value(true);
    cluster.replicaNoFailover.markImmutable();
    cluster.allowReplicaMigration.value(false);
    cluster.allowReplicaMigration.markImmutable();
    // Consensus mode has just overridden these two cluster settings. The operator did not choose
    // the values, so CONFIG REWRITE must not save them.
    cluster.replicaNoFailover.markInapplicable();
    cluster.allowReplicaMigration.markInapplicable();
    replication.replicaof.value(ReplicaOf.PENDING_ELECTION);
    return null;
  }

  private static String groupName(String text) throws ConfigException {
    if (!text.matches("[A-Za-z0-9._-]{1,64}")) {
      throw new ConfigException(
          "a group name must be 1 to 64 letters, digits, dots, hyphens or underscores");
    }
    return text;
  }

  /**
   * A list of addresses such as {@code 10.0.0.1:26379}. IPv6 addresses are enclosed in brackets.
   */
  static final class Addresses implements ValueDirective.Format<List<ReplicaOf>> {
    @Override
    public List<ReplicaOf> parse(
        List<String> words, @Nullable List<ReplicaOf> before, List<ReplicaOf> current)
        throws ConfigException {
      if (words.size() == 1 && words.getFirst().isEmpty()) {
        return List.of();
      }
      if (words.size() > VOTERS_MAX) {
        throw new ConfigException("at most " + VOTERS_MAX + " voters are allowed");
      }
      List<ReplicaOf> all = new java.util.ArrayList<>();
      for (String word : words) {
        ReplicaOf one = address(word);
        if (one == null) {
          throw new ConfigException("'" + word + "' is not a valid voter address (host:port)");
        }
        if (!all.contains(one)) {
          all.add(one);
        }
      }
      return List.copyOf(all);
    }

    @Override
    public String text(List<ReplicaOf> value) {
      return String.join(" ", value.stream().map(ReplicaOf::text).toList());
    }

    @Override
    public List<Directive.FileLine> lines(
        String name, List<ReplicaOf> value, List<ReplicaOf> initial) {
      return value.isEmpty()
          ? List.of()
          : List.of(new Directive.FileLine(name + " " + text(value), true));
    }

    private static @Nullable ReplicaOf address(String word) {
      ReplicaOf one = ReplicaOf.parse(word);
      return one == null || one.port() < 1 || one.port() > PORT_MAX ? null : one;
    }
  }
}
