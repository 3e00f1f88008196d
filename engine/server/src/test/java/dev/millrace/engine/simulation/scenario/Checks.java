package dev.millrace.engine.simulation.scenario;

/** The correctness checkers of one simulation run. Every server's {@link Monitor} shares them. */
record Checks(Model model, ResyncRules resyncs, AgeBounds ages, Coverage coverage) {

  Tally tally() {
    return coverage.tally();
  }
}
