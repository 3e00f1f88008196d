/**
 * The replica's side of replication. Begin with {@code Following}, the entry.
 *
 * <ol>
 *   <li>REPLICAOF ({@code ReplicaRole}) hands the stream over to the master ({@code
 *       StreamOwnership}): nothing of our own enters it any more. {@code MasterLink}, a thread,
 *       connects and sends PSYNC with our offset.
 *   <li>Before that it reads the master's replication IDs ({@code MasterHistory}). A replica that
 *       is ahead, as an old master is of its successor, first rolls back to the divergence point
 *       from its own base and AOF ({@code Rejoin}, {@code Rollback}).
 *   <li>After +CONTINUE the link hands a bounded number of chunks to the executor ({@code
 *       MasterStreamQueue}). {@code MasterStream} applies each command and appends its bytes
 *       unchanged to our stream, those of a transaction after its EXEC. Our AOF therefore holds the
 *       master's bytes at the master's offsets (L1).
 *   <li>After +FULLRESYNC the link's thread loads the RDB beside the served dataset ({@code
 *       FullSync}, {@code IncomingDataset}) and writes it to the draft of the next base ({@code
 *       CopyLog}). Only a complete RDB replaces AOF, stream and dataset, in one step (L5; {@code
 *       DatasetSwitch}).
 *   <li>A Millrace master names the identity of its base. What has arrived of it is kept in a file
 *       ({@code PartialBaseKeeper}), and the next connection asks for the rest ({@code
 *       ResumableCopyLog}).
 *   <li>With +RDBCHANNELSYNC (Redis 8.0) or +DUALCHANNELSYNC (Valkey 8.0) the RDB comes over a
 *       second connection, while the stream after it waits in a bounded, unnamed file ({@code
 *       StreamAhead}). Losing the first connection meanwhile costs a PSYNC, not the full sync. With
 *       {@code repl-sync-less} the RDB is empty and stands at the end of the master's stream.
 *   <li>With {@code repl-apply-delay}, {@code StreamIntake} appends whole units to our stream, and
 *       {@code DelayedApply} applies them from our own AOF ({@code LogReread}) when {@code
 *       ApplySchedule} says that they are due.
 *   <li>REPLICAOF NO ONE starts a new replication ID; the old one stays valid up to that offset.
 * </ol>
 */
@NullMarked
package dev.millrace.engine.following;

import org.jspecify.annotations.NullMarked;
