package dev.millrace.engine.cluster.state.simulated;

/** An injected fault: its description, the affected node, and the action that repairs it. */
record Fault(String description, SimulatedNode node, Runnable repair) {}
