package dev.millrace.engine.consensus;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Directive;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Warns about Sentinel and Cluster failover directives that have no effect in consensus mode. */
final class SentinelDirectives {
  private record Ignored(Directive directive, BooleanSupplier matters, String instead) {}

  private SentinelDirectives() {}

  /** Warns about each ignored directive that is set now, or later by {@code CONFIG SET}. */
  static void watch(Config config, Consumer<String> warn) {
    for (Ignored each : all(config)) {
      Runnable check =
          () -> {
            if (each.matters.getAsBoolean()) {
              warn.accept(
                  each.directive.name() + " has no effect with consensus-voters: " + each.instead);
            }
          };
      each.directive.onChange(check::run);
      if (each.directive.isExplicit()) {
        check.run();
      }
    }
  }

  private static List<Ignored> all(Config config) {
    var replication = config.replication;
    var cluster = config.cluster;
    String byPriority = "use replica-priority 0 for a node that must not be elected";
    String staysInGroup = "a node stays in its consensus-group";
    return List.of(
        unlessDefault(
            replication.replicaAnnounced,
            "voters with consensus-follower-reads list every in-sync replica"),
        unlessDefault(replication.replicaReadOnly, "a follower accepts no writes"),
        new Ignored(
            replication.replicaServeStaleData,
            () -> replication.replicaServeStaleData.value() && !config.consensus.staleReads.value(),
            "a follower serves stale data only with consensus-stale-reads yes"),
        unlessDefault(
            replication.replicaIgnoreDiskWriteErrors,
            "a follower whose disk fails is dismissed, or exits"),
        unlessDefault(replication.replicaIgnoreMaxmemory, "only the leader evicts keys"),
        unlessDefault(
            replication.minReplicasMaxLag,
            "min-replicas-to-write counts the in-sync replicas, which consensus-timeout decides"),
        unlessDefault(
            replication.replKeepReplacedDatasets,
            "a node never syncs with an unrelated leader by itself, and saves nothing after TAKEOVER FORCE"),
        unlessDefault(cluster.replicaNoFailover, byPriority),
        unlessDefault(cluster.replicaValidityFactor, "only an in-sync replica is elected"),
        unlessDefault(cluster.migrationBarrier, staysInGroup),
        new Ignored(cluster.allowReplicaMigration, () -> true, staysInGroup));
  }

  private static Ignored unlessDefault(Directive directive, String instead) {
    return new Ignored(directive, () -> !directive.isDefault(), instead);
  }
}
