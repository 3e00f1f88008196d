/**
 * Finds and loads the on-disk state at startup. The entry point is {@code Startup}.
 *
 * <p>Startup uses the newest base and the segments after it, verified against the ledger. The
 * server then listens, and the executor loads them while replying -LOADING to clients ({@code
 * StartLoading}). A torn tail is truncated at the last complete command or transaction and
 * reported. The same applies to an fsynced tail that the volume has lost, unless {@code
 * aof-load-truncated} is no. Corruption anywhere else aborts startup with the segment, the offset
 * and the repair command.
 *
 * <p>A master always restarts under a new replication ID, because a copy of its AOF may be
 * continued elsewhere. Up to 64 earlier IDs remain valid up to their final offsets, so a replica
 * that missed several restarts can still resume (L5). A replica keeps the ID it followed.
 *
 * <p>A redis-server AOF is replayed and becomes the first base ({@code RedisLogImport}). If the
 * configuration does not mention {@code appendonly} and the RDB file is newer than the AOF, the RDB
 * file is loaded and the AOF is renamed ({@code LeftoverLog}).
 */
@NullMarked
package dev.millrace.engine.startup;

import org.jspecify.annotations.NullMarked;
