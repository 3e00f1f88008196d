package dev.millrace.engine.simulation.scenario;

/** What the monitors of all members share. */
record Checks(Digests digests, ResyncRules resyncs, AgeBounds ages, Coverage coverage) {}
