/**
 * Attaches replicas. {@code ReplicaLinks} holds their links, {@code ReplicaClaims} retains the AOF
 * for them, and {@code SegmentRequests} sends them older segments.
 *
 * <p>{@code Resyncs} serves PSYNC in one of three ways. {@code ResyncPolicy} chooses the way, and
 * {@code ResyncAudit} records each decision with its rule and outcome.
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
 */
@NullMarked
package dev.millrace.engine.replication.resync;

import org.jspecify.annotations.NullMarked;
