package dev.millrace.engine.cluster.simulation;

import dev.millrace.engine.cluster.simulation.Faults.CrashPoint;
import dev.millrace.engine.simulation.machine.World;
import java.util.List;

/** Scenarios in which faults disturb elections and an operator's changes. */
final class Elections extends Run {
  Elections(World world) {
    super(world);
  }

  void injectAnyFaults() {
    for (int left = draw.between(1, 12); left > 0; left--) {
      if (draw.oneIn(3)) {
        operator.changeAnything();
      } else {
        faults.injectAny(20_000);
      }
      cluster.sleepUpTo(5_000);
    }
    recover();
  }

  /** Replicas that do not hear each other ask for votes in the same epoch, and the voters crash. */
  void crashVoters() {
    for (Member replica : cluster.replicas()) {
      faults.cut(cluster.replicas(), List.of(replica), draw.between(0, 20_000));
      faults.cut(List.of(replica), cluster.where(_ -> draw.oneIn(4)), draw.between(0, 500));
    }
    faults.crashAt(CrashPoint.VOTES, draw.logUniform(1, 12));
    cluster
        .replicas()
        .forEach(each -> cluster.after(0, () -> operator.order(each, "FAILOVER FORCE")));
    for (int left = draw.between(0, 3); left > 0; left--) {
      cluster.sleepUpTo(400);
      operator.orderAnyReplica("FAILOVER FORCE");
    }
    cluster.sleepUpTo(10_000);
    recover();
  }

  void disturbHandover() {
    writers.pauseUpTo(40);
    if (cluster.world.seed() % 2 == 0) {
      // A master that does not pause shows only if its replica can catch up all the same.
      faults.slowNetwork(draw.between(150, 300), 30_000);
    } else {
      faults.slowNetwork(draw.logUniform(1, 1_000), 30_000);
      nodes.forEach(node -> faults.lag(node, draw.logUniform(10, 3_000), 30_000));
    }
    cluster.where(_ -> draw.oneIn(4)).forEach(node -> faults.slowDisk(node, 30_000));
    cluster.sleepUpTo(5_000);
    operator.orderAnyReplica("FAILOVER");
    for (int left = draw.between(0, 4); left > 0; left--) {
      cluster.sleepUpTo(2_000);
      faults.injectAny(7_000);
    }
    cluster.sleep(10_000);
    recover();
  }

  /** Nodes crash right after they have acknowledged a step of a migration by MIGRATE. */
  void crashDuringMigrations() {
    cluster.after(0, operator::migrateSlots);
    for (int left = draw.between(0, 2); left > 0; left--) {
      cluster.sleepUpTo(1_000);
      faults.crashAt(CrashPoint.OBEYS, draw.between(1, 2));
    }
    cluster.sleep(7_000);
    recover();
  }
}
