/**
 * The cluster state machine. Time, randomness, connections and nodes.conf are injected ({@link
 * dev.millrace.engine.cluster.state.World}), as is the server ({@link
 * dev.millrace.engine.cluster.state.Host}), so that its rules can be tested without a server.
 *
 * <p>Start with {@code Cluster} (wiring), {@code Rounds} (periodic work) and {@code PacketHandler}
 * (incoming packets).
 *
 * <ul>
 *   <li>State: {@code ClusterView} holds the {@code Nodes}, the {@code SlotTable} and the epochs;
 *       {@code NodesText} reads and writes it.
 *   <li>Slot ownership: {@code Claims}. Replication topology: {@code Roles}, {@code
 *       ReplicaMigration}.
 *   <li>Slot ownership with voters: {@code RecordKeeper} commits the {@code SlotRecord}, {@code
 *       RecordAdoption} applies it at an election, and {@code SlotRequests} describes a move.
 *   <li>Node addresses: {@code Addresses}, {@code Probes}.
 *   <li>Nodes that restart with old data: {@code MasterData}, {@code RestoredPeers}, {@code
 *       OwnPromotion}, {@code AbandonedSlots}.
 *   <li>Failure detection: {@code Heartbeats}, {@code Failures}. Cluster health: {@code Condition}.
 *   <li>Failover: {@code Candidacy} on the replica, {@code Votes} on the masters, {@code Handover}
 *       for a manual failover.
 *   <li>Administrative commands: {@code Changes}, {@code SlotChanges}.
 * </ul>
 *
 * <p>Votes and epochs must never be reused, so {@code DurableState} saves them before they are
 * sent.
 */
@NullMarked
package dev.millrace.engine.cluster.state;

import org.jspecify.annotations.NullMarked;
