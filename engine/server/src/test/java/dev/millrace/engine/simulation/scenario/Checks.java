package dev.millrace.engine.simulation.scenario;

/** The checkers shared by the monitors of all members. */
record Checks(Model model, ResyncRules resyncs, AgeBounds ages, Coverage coverage) {

  Tally tally() {
    return coverage.tally();
  }
}
