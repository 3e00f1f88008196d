package dev.millrace.tools.life;

import dev.millrace.engine.simulation.life.ByHand;
import dev.millrace.engine.simulation.life.Deployment;
import dev.millrace.engine.simulation.life.InACluster;
import dev.millrace.engine.simulation.life.LifeSimulation;
import dev.millrace.engine.simulation.life.Observer;
import dev.millrace.engine.simulation.life.UnderSentinels;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import dev.millrace.tools.backup.NightlyBackup;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/**
 * The life of a deployment with a nightly backup, a reader of the change stream, a stock replica
 * and a client that relies on WAIT. Only this module has them all. The seeds take turns among three
 * ways to fail over.
 */
@Tag("slow")
final class ObservedLifeTest extends LifeSimulation {
  @TempDir Path scratch;

  @Override
  protected Deployment newDeployment(World world) {
    return switch (Math.floorMod(world.seed(), 3)) {
      case 0 -> new ByHand(world);
      case 1 -> new InACluster(world);
      default -> new UnderSentinels(world);
    };
  }

  @Override
  protected List<Observer> newObservers(World world, Draw draw) {
    return List.of(
        new NightlyBackup(world, draw.split(), scratch.resolve("backup" + world.seed())),
        new MovingReader(world, draw.split()),
        new WaitingClient(world),
        new StockReplica(world, draw.split()));
  }
}
