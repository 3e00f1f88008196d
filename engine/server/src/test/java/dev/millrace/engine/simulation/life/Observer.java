package dev.millrace.engine.simulation.life;

import dev.millrace.engine.simulation.machine.Service;
import java.util.List;
import java.util.Set;

/** Looks at one {@link Life} from outside, as a tool or a client does. */
public interface Observer {
  /**
   * The deployment between two events, when every present node has all writes.
   *
   * @param replicas the other present nodes
   * @param withAof the present nodes that have an AOF
   * @param away the nodes that have left and not returned
   * @param mistaken those of them for which a master has taken an unknown replica, because of its
   *     position; an observer that plays such a replica adds them
   * @param keys those that begin with {@link #KEY_PREFIX}
   * @param keysSinceMillis since when they are unchanged, by the clock that all hosts share
   */
  record View(
      Service master,
      List<Service> replicas,
      List<Service> withAof,
      List<Service> away,
      Set<Service> mistaken,
      Set<String> keys,
      long keysSinceMillis) {}

  /** Keys with another name come and go. In a cluster, these are in slot 0. */
  String KEY_PREFIX = "{06S}key:";

  /** What a node with an AOF needs in its configuration file. */
  default List<String> directives() {
    return List.of();
  }

  /** Called after each event. */
  void observe(View view) throws Exception;

  /** Called after the last event. */
  default void observeEnd(View view) throws Exception {
    observe(view);
  }

  /** Called after the simulation, outside its threads. */
  default void conclude() throws Exception {}
}
