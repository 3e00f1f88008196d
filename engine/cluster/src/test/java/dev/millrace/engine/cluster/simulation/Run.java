package dev.millrace.engine.cluster.simulation;

import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import java.util.List;

/** A created cluster under writes, with the tools of a scenario. */
abstract class Run {
  final Deployment cluster;
  final List<Member> nodes;
  final Draw draw;
  final Writers writers;
  final Faults faults;
  final Operator operator;

  Run(World world, int size, int nodeTimeout) {
    cluster = new Deployment(world, size, nodeTimeout);
    nodes = cluster.nodes;
    draw = cluster.draw;
    writers = new Writers(cluster);
    faults = new Faults(cluster);
    operator = new Operator(cluster, faults);
    // Faults come last, because a crash ends the notification.
    cluster.observers.addAll(List.of(new Promises(cluster, writers), writers, faults));
    faults.usualDelays();
  }

  /** Creates a cluster of five to nine nodes. */
  Run(World world) {
    this(
        world,
        world.random().nextInt(5, 10),
        world.random().nextInt(8) == 0 ? 15_000 : world.random().nextInt(500, 3_000));
    int masters = draw.between(3, nodes.size() / 2 + 1);
    operator.create(masters, _ -> draw.between(0, masters - 1));
    writers.start();
    cluster.sleepUpTo(3_000);
  }

  /** Ends all faults. The nodes must come to agree, keep agreeing, and accept writes. */
  final void recover() {
    faults.repairAll();
    writers.pauseUpTo(400);
    cluster.sleep(5_000);
    operator.closeSlots();
    operator.rejoinRemovedNodes();
    cluster.awaitAgreement(nodes, 180_000);
    cluster.sleep(10_000 + 2 * cluster.nodeTimeout);
    cluster.awaitAgreement(nodes, 0);
    writers.requireProgress();
  }
}
