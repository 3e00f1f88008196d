package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Coverage.Mechanism;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Begins some runs with a situation that needs healthy replicas, which random faults rarely leave.
 * The clients run already, and the faults follow.
 */
record Opening(World world, Deployment deployment, Coverage coverage, Draw draw) {
  private static final Duration SYNC_TIME = Duration.ofMillis(600);

  void play(Operator operator, Faults faults, Ending ending) {
    List<Member> replicas = deployment.replicas();
    if (replicas.isEmpty()) {
      return;
    }
    Settings master = deployment.master().settings;
    if (replicas.size() == 2 && draw.oneIn(4)) {
      promoteInChain(replicas.getFirst(), replicas.getLast(), operator, ending);
    } else if (!master.is("appendfsync", "always") && draw.oneIn(2)) {
      world.sleep(SYNC_TIME);
      faults.hangMasterAtWrite();
    } else if (draw.oneIn(5)) {
      world.sleep(SYNC_TIME);
      new Surges(world, deployment, coverage, draw).fillSegmentsInAnotherDatabase();
      world.sleep(Duration.ofMillis(20));
      operator.shutDown(replicas.getFirst(), "SHUTDOWN");
    }
  }

  private void promoteInChain(Member middle, Member last, Operator operator, Ending ending) {
    world.sleep(SYNC_TIME);
    operator.move(last, middle);
    world.sleep(SYNC_TIME);
    if (last.info().filter(Info::isLinkUp).isPresent()) {
      coverage.add(Mechanism.PROMOTION_IN_A_CHAIN);
    }
    operator.replaceMasterBy(middle);
    ending.await(
        last + " has the new replication ID",
        () -> idOf(last).isPresent() && idOf(last).equals(idOf(middle)));
  }

  private static Optional<String> idOf(Member member) {
    return member.info().map(info -> info.text("master_replid"));
  }
}
