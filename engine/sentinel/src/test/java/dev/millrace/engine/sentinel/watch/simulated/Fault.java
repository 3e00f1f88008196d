package dev.millrace.engine.sentinel.watch.simulated;

/** An injected fault: its description, the affected machine, and the action that repairs it. */
record Fault(String description, Machine machine, Runnable repair) {}
