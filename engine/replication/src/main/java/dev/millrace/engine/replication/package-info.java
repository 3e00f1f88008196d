/**
 * The master side of replication. The entry point is {@code Serving}.
 *
 * <p>{@code ReplicaLinks} serves PSYNC in one of three ways. {@code ResyncPolicy} chooses the way,
 * and {@code ResyncAudit} records each decision with its rule and outcome.
 *
 * <ol>
 *   <li>From memory: {@code ReplicaSender} writes backlog blocks as the socket accepts them.
 *       Nothing is buffered per replica.
 *   <li>From the AOF: the AOF is retained from the replica's offset (law L3). A {@code Transfer}
 *       takes the socket and sends segments by sendfile(2), verifying each one first (law L8). Once
 *       the backlog holds the next offset, sending continues from memory at exactly that offset. A
 *       replica that later falls behind the backlog switches back to files instead of being
 *       dropped.
 *   <li>By a full sync: {@code FullSyncs} finds a base snapshot, and a transfer sends the snapshot
 *       and then the segments. {@code RdbChannels} uses a second connection for the snapshot if the
 *       replica requests that (Redis 8.0, Valkey 8.0).
 * </ol>
 *
 * <p>{@code AbsentReplicas} tracks the positions of disconnected replicas. {@code AbsenceWatch}
 * reports whether those replicas can still resume, and {@code ReplicasOnDisk} persists the
 * positions across restarts. {@code OutageWindow} reports how long any replica could stay away,
 * from the busiest stretch of a {@code WriteHistory} that {@code WriteSampler} fills.
 *
 * <p>{@code ReplicaListCommand} passes the positions to Millrace replicas, which hold them as
 * {@code InheritedReplicas} until a promotion. {@code SegmentRequests} sends them the segments they
 * lack.
 *
 * <p>{@code Failover} pauses writes until a replica has acknowledged everything, then swaps roles
 * with that replica by PSYNC FAILOVER.
 */
@NullMarked
package dev.millrace.engine.replication;

import org.jspecify.annotations.NullMarked;
