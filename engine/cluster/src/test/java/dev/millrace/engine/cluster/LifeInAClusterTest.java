package dev.millrace.engine.cluster;

import dev.millrace.engine.simulation.life.Deployment;
import dev.millrace.engine.simulation.life.InACluster;
import dev.millrace.engine.simulation.life.LifeSimulation;
import dev.millrace.engine.simulation.machine.World;
import org.junit.jupiter.api.Tag;

/** The life of one shard, in a cluster with two other masters. */
@Tag("slow")
final class LifeInAClusterTest extends LifeSimulation {
  @Override
  protected Deployment newDeployment(World world) {
    return new InACluster(world);
  }
}
