package dev.millrace.engine.sentinel;

import dev.millrace.engine.simulation.life.Deployment;
import dev.millrace.engine.simulation.life.LifeSimulation;
import dev.millrace.engine.simulation.life.UnderSentinels;
import dev.millrace.engine.simulation.machine.World;
import org.junit.jupiter.api.Tag;

/** The life of servers under three Sentinels. */
@Tag("slow")
final class LifeUnderSentinelsTest extends LifeSimulation {
  @Override
  protected Deployment newDeployment(World world) {
    return new UnderSentinels(world);
  }
}
