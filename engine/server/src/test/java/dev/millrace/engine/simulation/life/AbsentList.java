package dev.millrace.engine.simulation.life;

import dev.millrace.engine.simulation.InvariantViolation;
import dev.millrace.engine.simulation.machine.Node;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.scenario.Info;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Requires that the master lists every node that is away. The manual allows three exceptions: a
 * promotion does not inherit a lost entry, only an AOF takes the list through a restart, and an
 * unknown replica that asks for a node's position counts as that node under a new address.
 */
final class AbsentList implements Observer {
  /** Where a node was last seen listed, and whether it could resume with room to spare. */
  private record Sighting(Service master, Node process, boolean isCovered) {}

  private final Map<Service, Sighting> sightings = new HashMap<>();
  private final List<Service> excused = new ArrayList<>();

  @Override
  public void observe(View view) throws IOException {
    sightings.keySet().retainAll(view.away());
    excused.retainAll(view.away());
    view.mistaken().retainAll(view.away());
    Service master = view.master();
    Info info = Operator.info(master, "replication");
    for (Service node : view.away()) {
      Sighting last = sightings.get(node);
      if (lists(info, node)) {
        sightings.put(node, new Sighting(master, master.node(), Nodes.covers(info, node)));
      } else if (!excused.contains(node) && !view.mistaken().contains(node)) {
        boolean hasRestarted = last != null && !master.node().equals(last.process());
        boolean wasLost = last != null && !last.isCovered() && last.master() != master;
        InvariantViolation.unless(
            wasLost || (hasRestarted && !view.withAof().contains(master)),
            "%s does not list %s: %s",
            master,
            node,
            info.fields());
        excused.add(node);
      }
    }
  }

  /** A partitioned replica counts as connected until its link times out. */
  private static boolean lists(Info info, Service node) {
    String address = node.host.address();
    return info.absent(address).isPresent() || info.connected(address).findAny().isPresent();
  }
}
