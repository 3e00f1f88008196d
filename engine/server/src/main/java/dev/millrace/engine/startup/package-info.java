/**
 * Finds and loads the on-disk state at startup. The entry point is {@code Startup}.
 *
 * <p>Startup verifies the newest base snapshot and the later segments against the AOF's metadata.
 * The server then listens, and the executor loads those files while replying -LOADING to clients
 * ({@code StartLoading}).
 *
 * <p>If the AOF ends in a partial write, startup reports that, and truncates the AOF after the last
 * complete command or transaction. If fsynced data is missing at the AOF's end, only a server that
 * has a master does the same. Any other corruption aborts startup, with a message that names the
 * segment, the offset and the repair command.
 *
 * <p>A master always restarts under a new replication ID, because another server may be appending
 * different writes to a copy of the same AOF. Up to 64 earlier IDs remain valid up to their final
 * offsets, so a replica that missed several restarts can still resume (law L5). A restarted replica
 * keeps its master's ID.
 *
 * <p>A redis-server AOF is replayed and becomes the first base snapshot ({@code RedisLogImport}).
 * {@code StartRule} chooses between the AOF and the RDB file, or refuses the start.
 */
@NullMarked
package dev.millrace.engine.startup;

import org.jspecify.annotations.NullMarked;
