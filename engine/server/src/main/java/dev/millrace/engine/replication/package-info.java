/**
 * The master's side of replication. Begin with {@code MasterSide}, the entry.
 *
 * <p>{@code Replication} answers PSYNC by the decision of {@code ResyncPolicy}, which {@code
 * ResyncAudit} records with its rule and its outcome.
 *
 * <ol>
 *   <li>From memory: {@code ReplicaSender} gives backlog blocks to the socket as it takes them.
 *       Nothing is buffered per replica.
 *   <li>From the AOF: the AOF is pinned at the offset (L3), and a {@code Transfer} thread takes the
 *       socket and sends segments by sendfile(2), each verified before its first byte leaves (L8).
 *       When the backlog holds the next offset, the transfer hands over at exactly that offset. A
 *       replica that falls behind later returns to the files; it is never dropped.
 *   <li>By a full sync: {@code FullSyncs} finds a base, and the same transfer sends that file and
 *       then the segments. {@code RdbChannels} sends the base over a second connection to the
 *       replicas that ask for it (Redis 8.0, Valkey 8.0).
 * </ol>
 *
 * <p>{@code AbsentReplicas} remembers where those stand that went away. {@code AbsenceWatch}
 * reports their {@code Outlook}, and {@code ReplicasOnDisk} saves them for the next start.
 *
 * <p>{@code Failover} holds writes until a replica has acknowledged everything, then follows it
 * with PSYNC FAILOVER, which makes it the master.
 */
@NullMarked
package dev.millrace.engine.replication;

import org.jspecify.annotations.NullMarked;
