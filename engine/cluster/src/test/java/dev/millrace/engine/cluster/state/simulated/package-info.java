/**
 * Simulates what {@code ClusterSimulationTest} cannot: nine nodes, slot migrations, changed
 * addresses, one-way partitions, and a check of every packet. Models stand in for the servers.
 *
 * <p>Start with {@code Simulation}, which is one run, and {@code Trouble}, which lists the
 * scenarios. {@code SimulatedNode} is a node's process, with its {@code Disk}, its {@code
 * SimulatedServer} and {@code Wire}s to other nodes. {@code Faults} injects failures, {@code User}
 * acts as an operator with redis-cli, {@code Promises} checks the safety invariants, and {@code
 * Agreement} checks convergence after the faults end.
 */
@NullMarked
package dev.millrace.engine.cluster.state.simulated;

import org.jspecify.annotations.NullMarked;
