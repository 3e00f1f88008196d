package dev.millrace.engine.simulation.scenario;

/** What the monitors of all members share. */
record Checks(Model model, ResyncRules resyncs, AgeBounds ages, Coverage coverage) {

  Tally tally() {
    return coverage.tally();
  }
}
