package dev.millrace.packages.kubernetes;

import java.util.Map;

/**
 * Runs the chart scenarios in {@code single} mode. Uses {@code appendfsync always}, so that every
 * acknowledged write survives a crash.
 */
class SingleServerScenariosTest extends ChartScenarios {
  SingleServerScenariosTest() {
    super(Map.of("nodes.config", "appendfsync always"));
  }

  @Override
  void whileBackedUp() throws Exception {
    inject(PodLifecycle.Fault.LOSS, release.pods("node"));
  }
}
