package dev.millrace.tools.combinations;

import dev.millrace.tools.Waits;
import dev.millrace.tools.combinations.Deployment.Shard;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import redis.clients.jedis.util.JedisClusterCRC16;

/**
 * Performs operations as the manual describes them. Records in the {@link Model} which writes an
 * operation is allowed to lose.
 */
final class Operator {
  private final Deployment deployment;
  private final Workload workload;
  private final Story trace;
  private final SplittableRandom random;
  private final Kind kind;
  private final Access access;
  private long snapshotMillis;

  Operator(Deployment deployment, Workload workload, Story trace, SplittableRandom random) {
    this.deployment = deployment;
    this.workload = workload;
    this.trace = trace;
    this.random = random;
    kind = deployment.site.plan.kind();
    access = deployment.site.access;
  }

  /** Takes the snapshots that {@link Operation#RESTORE_VOLUME} will use. */
  void snapshotVolumes() throws Exception {
    trace.add("snapshots of the volumes");
    snapshotMillis = System.currentTimeMillis();
    for (Server node : deployment.nodes()) {
      if (!node.hasSnapshot()) {
        node.snapshotVolume();
      }
    }
  }

  /** Performs the operation and waits until every process is ready again. */
  void perform(Operation operation) throws Exception {
    trace.add(operation.toString());
    switch (operation) {
      case RESTART_NODE, KILL_NODE, LOSE_VOLUME, RESTORE_VOLUME -> takeDown(operation);
      case REPLACE_NODE -> replaceNode(any(deployment.shards));
      case FAIL_OVER -> failOver(any(deployment.shards));
      case IMPORT_SLOT, MIGRATE_SLOT -> reshard((Cluster) deployment, operation);
      case RESTART_MONITOR -> restartMonitor(any(deployment.monitors));
      case REPLACE_MONITOR -> replaceMonitor(any(deployment.monitors));
      case RESTART_BACKUP -> workload.restartBackupAfterAnotherDeployment();
      case REPLACE_CONSUMER -> workload.replaceConsumer();
      case RENEW_CERTIFICATES -> renewCertificates();
      case CHANGE_PASSWORDS -> changePasswords();
    }
    deployment.awaitReady();
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Picks a random node, usually the master, because master failures are the harder case. */
  private Server anyNode(Shard shard) {
    Server master = shard.master();
    boolean wantsMaster = random.nextInt(4) > 0 || shard.nodes().size() == 1;
    Server node = wantsMaster ? master : shard.others(master).getFirst();
    trace.add("  of " + (wantsMaster ? "the master " : "the replica ") + node);
    return node;
  }

  private void takeDown(Operation operation) throws Exception {
    Shard shard = any(deployment.shards);
    Server node = anyNode(shard);
    boolean wasMaster = node == shard.master();
    if (operation == Operation.RESTORE_VOLUME && !node.hasSnapshot()) {
      snapshotVolumes();
    }
    // Writes acknowledged before safeMillis will be on the replicas and in the backup, because we
    // wait for both to catch up.
    long safeMillis = System.currentTimeMillis();
    workload.awaitBackup();
    if (operation == Operation.RESTART_NODE) {
      node.stop();
      safeMillis = System.currentTimeMillis();
    } else {
      shard.awaitReplication();
      node.kill();
    }
    bringUp(operation, shard, node, wasMaster);
    deployment.awaitReady();
    if (wasMaster) {
      // After the master's outage, the backup may need a new base snapshot. Wait for it, because
      // new writes cannot be restored until that snapshot is complete.
      workload.awaitBackup();
      trace.skipRestores();
      if (mayLoseWrites(operation, shard.master() != node)) {
        long fromMillis =
            kind == Kind.SINGLE && operation == Operation.RESTORE_VOLUME
                ? snapshotMillis
                : safeMillis;
        workload.model.allow(
            new Model.Loss(node.toString(), safeMillis, fromMillis, System.currentTimeMillis()));
      }
    }
  }

  private boolean mayLoseWrites(Operation operation, boolean wasReplaced) {
    return switch (kind) {
      case VOTERS, CLUSTER_WITH_VOTERS -> false;
      case SINGLE -> operation == Operation.LOSE_VOLUME || operation == Operation.RESTORE_VOLUME;
      // Even a clean restart can lose writes if a replica was promoted meanwhile. The old master
      // may come back during the election and accept writes. It discards them when it learns that
      // it was replaced.
      case SENTINEL, CLUSTER -> operation != Operation.RESTART_NODE || wasReplaced;
    };
  }

  private void bringUp(Operation operation, Shard shard, Server node, boolean wasMaster)
      throws Exception {
    // Sentinels keep a master with older data once it has accepted a write, and our clients write
    // at once. So a restored master stays down until the failover is complete.
    boolean mustWait = kind == Kind.SENTINEL && operation == Operation.RESTORE_VOLUME;
    if ((random.nextInt(3) == 0 || mustWait) && wasMaster && kind != Kind.SINGLE) {
      trace.add("  which stays down until it has a successor");
      deployment.awaitSuccessor(shard, node);
    }
    if (operation == Operation.LOSE_VOLUME) {
      node.loseVolume();
      if (kind == Kind.SINGLE) {
        workload.restoreBackupInto(node.volume());
      }
      deployment.startEmpty(shard, node);
    } else if (operation == Operation.RESTORE_VOLUME) {
      node.restoreVolume();
      deployment.startRestored(node);
    } else {
      node.start();
    }
  }

  private void replaceNode(Shard shard) throws Exception {
    Server old = anyNode(shard);
    deployment.addNode(shard);
    deployment.awaitReady();
    if (old == shard.master()) {
      failOver(shard);
      // Keep the old node until the backup has found the new master, because the backup may know
      // only the old node's address.
      workload.awaitBackup();
    }
    deployment.removeNode(shard, old);
  }

  void failOver(Shard shard) throws Exception {
    Server former = shard.master();
    trace.add("  away from " + former);
    deployment.failOver(shard);
    deployment.awaitSuccessor(shard, former);
    deployment.awaitReady();
  }

  private void reshard(Cluster cluster, Operation operation) throws Exception {
    int slot = JedisClusterCRC16.getSlot(any(Workload.TAGS));
    Shard source = cluster.ownerOf(slot);
    Shard target = any(cluster.shards.stream().filter(shard -> !shard.equals(source)).toList());
    trace.add("  slot " + slot + " from " + source.master() + " to " + target.master());
    if (operation == Operation.IMPORT_SLOT) {
      cluster.importSlot(slot, target, trace::restoreThisSecond);
    } else {
      cluster.migrateSlot(slot, target, trace::restoreThisSecond);
    }
  }

  private void restartMonitor(Server monitor) throws IOException {
    if (random.nextBoolean()) {
      trace.add("  " + monitor + " by SIGTERM");
      monitor.stop();
    } else {
      trace.add("  " + monitor + " by SIGKILL");
      monitor.kill();
    }
    monitor.start();
  }

  private void replaceMonitor(Server monitor) throws Exception {
    boolean atSameAddress = random.nextBoolean();
    trace.add("  " + monitor + (atSameAddress ? " at the same address" : " at another address"));
    monitor.kill();
    deployment.replaceMonitor(monitor, atSameAddress);
  }

  /** Replaces the certificate and waits for {@code tls-auto-reload-interval} to reload it. */
  private void renewCertificates() throws Exception {
    access.renewCertificate();
    for (Server server : deployment.servers()) {
      Waits.until(
          server + " has the new certificate",
          () -> access.assertServesCurrentCertificate(server.port));
    }
  }

  private void changePasswords() throws Exception {
    String old = access.password();
    String changed = "second-password";
    changeUsers(">" + changed);
    access.usePassword(changed);
    deployment.changeMonitorsPassword();
    deployment.nodes().forEach(node -> node.run("CONFIG", "SET", "masterauth", changed));
    workload.restartBackup();
    changeUsers("<" + old);
    for (Server node : deployment.nodes()) {
      if (!deployment.site.plan.has(Feature.ACL_USERS)) {
        node.run("CONFIG", "SET", "requirepass", changed);
      }
      node.run("CONFIG", "REWRITE");
    }
  }

  private void changeUsers(String rule) {
    for (Server node : deployment.nodes()) {
      Stream.of(Access.User.values())
          .map(access::name)
          .distinct()
          .forEach(user -> node.run("ACL", "SETUSER", user, rule));
    }
  }
}
