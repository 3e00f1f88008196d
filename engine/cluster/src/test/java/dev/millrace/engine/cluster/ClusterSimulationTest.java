package dev.millrace.engine.cluster;

import dev.millrace.engine.simulation.failover.FailoverMechanism;
import dev.millrace.engine.simulation.failover.FailoverSimulation;
import dev.millrace.engine.simulation.failover.Incident;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import dev.millrace.engine.simulation.scenario.MutatingLoader.Mutation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the Cluster plugin and real servers through failovers in virtual time. */
@Tag("slow")
public final class ClusterSimulationTest extends FailoverSimulation {
  @Override
  protected FailoverMechanism newMechanism(World world, Draw draw) {
    return new SimulatedCluster(world, draw);
  }

  @Test
  @Tag("long")
  void shouldFindALinkStateThatOverridesAKnownAge() throws ReflectiveOperationException {
    assertFinds(
        Incident.LOST_SUCCESSOR,
        "writes do not resume",
        new Mutation(
            "engine.promotion.PromotionRule", "isJudgedByLink", code -> code.iconst_1().ireturn()));
  }

  @Test
  @Tag("long")
  void shouldFindAnAgeThatIsJudgedByTheFormerMaster() throws ReflectiveOperationException {
    assertFinds(
        Incident.MINORITY_REPLICA,
        "s old when the master",
        new Mutation(
            "engine.cluster.state.MasterData", "relateToMaster", code -> code.aload(1).areturn()));
  }
}
