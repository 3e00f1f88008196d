/**
 * Simulates failovers of real servers. Sentinel and Cluster each supply a {@code
 * FailoverMechanism}, and run the seeds by extending {@code FailoverSimulation}.
 *
 * <p>A run builds a {@code Shard}, starts a {@code Writer} and plays {@code Incidents}, which
 * consist of {@code Faults}. Each {@code Member} reports the {@code Version} of its dataset. The
 * {@code Model} checks every promotion (safety), and {@code Recovery} checks that writes resume
 * (availability). Neither asks a server how old its data is, or whether it may be promoted.
 *
 * <p>{@code SentinelSimulationTest} (three Sentinels) and {@code ClusterSimulationTest} (three
 * masters) run the real plugins in that world, with one to three replicas. A seed plays one or two
 * {@code Incident}s, such as the loss of a master during a catch-up; half add random disk, link,
 * clock and process faults. A model knows the true age of each dataset. These are checked:
 *
 * <ul>
 *   <li><b>Safety:</b> no automatic promotion of a replica that is empty, excluded, a former
 *       master, or 3 s beyond the age limit (see "The promotion rule" in
 *       docs/reference/stale-replicas.md).
 *   <li><b>Availability:</b> with a quorum and a replica 3 s within that limit, writes resume in
 *       {@code down-after-milliseconds} + 8 s or 2 × {@code cluster-node-timeout} + 6 s. Disturbed
 *       elections add their retry delays.
 *   <li><b>Data:</b> every server has the keys that the master had after the same write. Without
 *       random faults, replicated writes survive, and a planned failover loses none.
 *   <li><b>Sentinel elections:</b> against sockets and fsynced files: an epoch has one vote per
 *       Sentinel and one leader, votes are on disk before they count, ODOWN has a quorum, a leader
 *       has a majority, only a leader promotes, a config epoch has one master, and no epoch
 *       decreases.
 * </ul>
 */
@NullMarked
package dev.millrace.engine.simulation.failover;

import org.jspecify.annotations.NullMarked;
