/**
 * Simulates whole clusters of real servers: elections, slot moves, and replaced addresses and
 * volumes.
 *
 * <p>Start with {@code Scenario}. {@code Faults} and {@code Operator} act on the nodes. {@code
 * Promises} judges their packets and disks, {@code Writers} their data, and {@code Agreement} their
 * views once the faults have ended.
 */
@NullMarked
package dev.millrace.engine.cluster.simulation;

import org.jspecify.annotations.NullMarked;
