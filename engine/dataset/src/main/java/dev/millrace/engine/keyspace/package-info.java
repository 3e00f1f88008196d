/**
 * The dataset: databases of entries, expiry, eviction, lazy freeing, watched keys, and
 * point-in-time snapshots. Everything here belongs to the executor thread.
 *
 * <p>The expiry time is stored in the key's {@code Entry}. An expired key is detected on lookup, or
 * between rounds by {@code ActiveExpiry}, which {@code ExpiryTurns} schedules. A master deletes it
 * and propagates a DEL; a replica only hides it from clients ({@code ExpiryMode}) until that DEL
 * arrives.
 *
 * <p>{@code SnapshotWalk} emits every entry as of the snapshot point, either incrementally by
 * bucket or just before a command changes it. Large collections are also saved incrementally
 * (decision 0010). In a cluster, database 0 has a table for each hash slot ({@code SlotTables},
 * decision 0022).
 *
 * <p>When {@code ActiveDefrag} detects fragmentation, {@code Compaction} moves entries and value
 * blocks out of sparse slabs between rounds. An entry or value address is therefore valid only
 * during the command that obtained it (decision 0029).
 */
@NullMarked
package dev.millrace.engine.keyspace;

import org.jspecify.annotations.NullMarked;
