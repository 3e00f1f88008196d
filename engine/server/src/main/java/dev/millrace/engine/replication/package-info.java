/**
 * The master side of replication. The entry point is {@code MasterSide}.
 *
 * <p>{@code Replication} serves PSYNC as {@code ResyncPolicy} decides, and {@code ResyncAudit}
 * records each decision with its rule and outcome.
 *
 * <ol>
 *   <li>From memory: {@code ReplicaSender} writes backlog blocks as the socket accepts them.
 *       Nothing is buffered per replica.
 *   <li>From the AOF: the AOF is pinned at the offset (L3), and a {@code Transfer} thread takes the
 *       socket and sends segments by sendfile(2), verifying each one first (L8). Once the backlog
 *       holds the next offset, the transfer hands over at exactly that offset. A replica that later
 *       falls behind the backlog switches back to files instead of being dropped.
 *   <li>By a full sync: {@code FullSyncs} finds a base, and the same transfer sends that file and
 *       then the segments. {@code RdbChannels} sends the base over a second connection to replicas
 *       that request it (Redis 8.0, Valkey 8.0).
 * </ol>
 *
 * <p>{@code AbsentReplicas} tracks the positions of disconnected replicas. {@code AbsenceWatch}
 * reports their {@code Outlook}, and {@code ReplicasOnDisk} persists them across restarts.
 *
 * <p>{@code Failover} pauses writes until a replica has acknowledged everything, then promotes and
 * follows it with PSYNC FAILOVER.
 */
@NullMarked
package dev.millrace.engine.replication;

import org.jspecify.annotations.NullMarked;
