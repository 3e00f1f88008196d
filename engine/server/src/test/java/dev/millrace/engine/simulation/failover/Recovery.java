package dev.millrace.engine.simulation.failover;

import dev.millrace.engine.simulation.InvariantViolation;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.scenario.Pacer;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Checks that a shard accepts writes again, and that all its servers agree once the faults end. */
record Recovery(Shard shard, Model model, Writer writer) {
  private static final Duration POLL = Duration.ofMillis(500);

  /**
   * Whether a fit replica, or the master, can reach a quorum and enough replicas to accept writes.
   */
  boolean isPossible() {
    Member master = model.master();
    long candidates =
        model.replicas().stream().filter(model::isFit).count()
            + (master.isMaster() && shard.isHealthy(master.service) ? 1 : 0);
    return candidates > shard.minReplicasToWrite
        && healthyArbiters().count() >= shard.mechanism.quorum();
  }

  /** Waits until a healthy master accepts a write, and every healthy arbiter announces it. */
  void awaitWrites(Disturbance disturbance) {
    long startNanos = shard.world.nanos();
    await("writes do not resume", disturbance, () -> hasWrittenSince(startNanos));
  }

  /** Waits until all servers run, agree on a master and have its data. */
  void awaitAgreement(Disturbance disturbance) {
    long startNanos = shard.world.nanos();
    await(
        "the servers do not agree",
        disturbance,
        () -> {
          if (disturbance == Disturbance.RANDOM_FAULTS) {
            // A server does not start while its disk fails.
            shard.services().forEach(Service::start);
          }
          if (!hasWrittenSince(startNanos, this::isFollowedByAll)) {
            return false;
          }
          model.settled(writer.acknowledged.getLast().master());
          return model.replicas().stream().allMatch(model::isInSync) && shard.mechanism.isSettled();
        });
  }

  private boolean isFollowedByAll(Member master) {
    return shard.members.stream().allMatch(member -> member == master || member.isLinkedTo(master));
  }

  private boolean hasWrittenSince(long nanos) {
    return hasWrittenSince(nanos, master -> shard.isHealthy(master.service));
  }

  private boolean hasWrittenSince(long nanos, Predicate<Member> isAcceptable) {
    if (writer.acknowledged.isEmpty()) {
      return false;
    }
    Writer.Write last = writer.acknowledged.getLast();
    return last.version().writtenNanos > nanos
        && isAcceptable.test(last.master())
        && healthyArbiters()
            .allMatch(arbiter -> shard.announcedBy(arbiter).equals(Optional.of(last.master())));
  }

  private Stream<Service> healthyArbiters() {
    return shard.mechanism.arbiters().stream().filter(shard::isHealthy);
  }

  private void await(String failure, Disturbance disturbance, BooleanSupplier condition) {
    Duration limit = shard.mechanism.outageLimit(disturbance);
    Pacer deadline = new Pacer(shard.world, shard.world.nanos() + limit.toNanos());
    while (!condition.getAsBoolean()) {
      InvariantViolation.unless(deadline.isActive(), "%s within %d s", failure, limit.toSeconds());
      if (disturbance == Disturbance.RANDOM_FAULTS) {
        shard.mechanism.resolveConflicts();
      }
      shard.world.sleep(POLL);
    }
  }
}
