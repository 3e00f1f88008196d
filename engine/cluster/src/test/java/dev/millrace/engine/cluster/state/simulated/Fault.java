package dev.millrace.engine.cluster.state.simulated;

/** An injected fault: its description, the affected node, and the action that repairs it. */
record Fault(String what, SimulatedNode who, Runnable mended) {}
