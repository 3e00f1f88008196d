package dev.millrace.engine.simulation.scenario;

import java.util.List;

/**
 * Lets the tests of a plugin add the plugin's commands to the simulation's workload. The simulated
 * servers load all plugins on the class path.
 *
 * @param pipelines command templates in the notation of {@link Commands}; in addition, {@code $j}
 *     stands for a JSON array of random size
 * @param errors prefixes of the errors that a healthy server may return for these commands
 */
public record PluginWorkload(List<String> pipelines, List<String> errors) {
  static final PluginWorkload NONE = new PluginWorkload(List.of(), List.of());

  /** Runs one seed, with all faults and checks. */
  public void simulate(long seed) {
    ServerScenario.run(seed, new Coverage(), this);
  }
}
