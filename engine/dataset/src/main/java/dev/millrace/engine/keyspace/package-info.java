/**
 * The dataset: databases of entries, expiry, eviction, lazy freeing, watched keys, and
 * point-in-time snapshots. Everything here belongs to the executor thread.
 *
 * <p>The expiry time is stored in the key's {@code Entry}. An expired key is detected on lookup, or
 * by {@code ActiveExpiry}, which {@code ExpiryTurns} schedules between executor loop iterations. A
 * master deletes the key and propagates a DEL. A replica only hides the key from clients ({@code
 * ExpiryMode}) until that DEL arrives.
 *
 * <p>{@code SnapshotWalk} emits every entry as it was when the snapshot began. It scans the buckets
 * incrementally, and emits an entry early if a command is about to change that entry. Large
 * collections are also saved incrementally (decision 0010). In a cluster, database 0 has a table
 * for each hash slot ({@code SlotTables}, decision 0022).
 *
 * <p>When {@code ActiveDefrag} detects fragmentation, {@code Compaction} moves entries and value
 * blocks out of sparse slabs between executor loop iterations. An entry or value address is
 * therefore valid only during the command that obtained it (decision 0029).
 */
@NullMarked
package dev.millrace.engine.keyspace;

import org.jspecify.annotations.NullMarked;
