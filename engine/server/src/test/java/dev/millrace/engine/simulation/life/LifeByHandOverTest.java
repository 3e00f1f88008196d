package dev.millrace.engine.simulation.life;

import dev.millrace.engine.simulation.machine.World;
import org.junit.jupiter.api.Tag;

/** The life of servers whose operator fails over with FAILOVER and REPLICAOF. */
@Tag("slow")
final class LifeByHandOverTest extends LifeSimulation {
  @Override
  protected Deployment newDeployment(World world) {
    return new ByHand(world);
  }
}
