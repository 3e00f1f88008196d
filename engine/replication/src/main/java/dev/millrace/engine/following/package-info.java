/**
 * The replica side of replication. The entry point is {@code Following}.
 *
 * <ol>
 *   <li>REPLICAOF ({@code ReplicaRole}) stops local writes from entering the replication stream
 *       ({@code StreamOwnership}). The {@code MasterLink} thread connects and sends PSYNC with our
 *       offset.
 *   <li>Before PSYNC, the link reads the master's replication IDs ({@code MasterHistory}). A
 *       replica that is ahead, such as a former master, first rolls back to the divergence point
 *       using its own AOF ({@code Rejoin}, {@code Rollback}).
 *   <li>After +CONTINUE, the link decodes the stream into a bounded number of batches ({@code
 *       StreamPipe}, {@code MasterStreamQueue}). {@code MasterStream} applies each command and
 *       appends it unchanged to our stream; a transaction is appended after its EXEC. Our AOF
 *       therefore holds the master's bytes at the master's offsets (law L1). During a catch-up, the
 *       batches wait for the disk ({@code CatchUpPace}).
 *   <li>After +BASEFIRST, a replica that is far behind loads its master's base as in a full sync,
 *       but keeps its AOF, and then fetches what it missed ({@code BaseFirst}, {@code
 *       HistoryFetch}).
 *   <li>After +FULLRESYNC, the link thread loads the RDB alongside the live dataset ({@code
 *       FullSync}, {@code IncomingDataset}). It also stores the RDB as the next base snapshot
 *       ({@code OneShotBaseStore}). Once the RDB is complete, {@code DatasetSwitch} atomically
 *       replaces the AOF, stream and dataset (law L5).
 *   <li>A full sync from a Millrace master is resumable, because the master identifies its
 *       snapshot. A partially received snapshot is kept in a file ({@code PartialBaseKeeper}), and
 *       the next connection requests the rest ({@code ResumableFullSyncLog}).
 *   <li>With +RDBCHANNELSYNC (Redis 8.0) or +DUALCHANNELSYNC (Valkey 8.0), the RDB arrives on a
 *       second connection, while the stream is buffered in a bounded anonymous file ({@code
 *       StreamAhead}). Losing the first connection then requires only another PSYNC. With {@code
 *       repl-sync-less}, the RDB is empty and has the master's current offset.
 *   <li>With {@code repl-apply-delay}, {@code StreamIntake} appends complete commands and
 *       transactions to our stream. {@code DelayedApply} applies them from our own AOF ({@code
 *       LogReread}) once they are due ({@code ApplySchedule}).
 *   <li>A replica on which a write has failed, or that has a command in doubt, asks for a full sync
 *       at growing intervals ({@code SelfRepair}).
 *   <li>REPLICAOF NO ONE starts a new replication ID; the old ID stays valid up to the current
 *       offset.
 * </ol>
 */
@NullMarked
package dev.millrace.engine.following;

import org.jspecify.annotations.NullMarked;
