/**
 * Simulates whole clusters of real servers: elections, slot moves, and replaced addresses and
 * volumes.
 *
 * <p>Start with {@code Scenario}. {@code Faults} and {@code Operator} act on the nodes. {@code
 * Promises} judges their packets and disks, {@code Writers} their data, and {@code Agreement} their
 * views once the faults have ended.
 *
 * <p>{@code ClusterScenariosTest} runs four to nine real nodes through each {@code Scenario}:
 * one-way partitions, crashes at a vote, manual failovers, slot moves of both kinds, reused and
 * exchanged addresses, lost and restored volumes, and removed nodes. These are checked:
 *
 * <ul>
 *   <li><b>Elections:</b> from every bus packet and every fsynced {@code nodes.conf}: a vote is on
 *       disk before it is sent, no node votes twice in an epoch, a winner has a majority, no epoch
 *       has two winners, and epochs never decrease.
 *   <li><b>Data:</b> from the replies to writes: a coordinated failover loses none that was
 *       acknowledged before the election was won, and a slot import none that all replicas had.
 *       After a restore the newest data is served, or the nodes name a remedy that works.
 *   <li><b>Agreement:</b> once the faults end, all nodes report the same addresses, roles, slots
 *       and epochs.
 * </ul>
 */
@NullMarked
package dev.millrace.engine.cluster.simulation;

import org.jspecify.annotations.NullMarked;
