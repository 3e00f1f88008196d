/**
 * The data set: databases of entries, their expiry, eviction, lazy freeing, watched keys, and the
 * snapshot of all of them at one cut. Everything here belongs to the executor thread.
 *
 * <p>The expiry time is in the key's {@code Entry}. An expired key is found by a command that looks
 * it up, or between rounds by {@code ActiveExpiry}, in the time that {@code ExpiryTurns} gives it.
 * A master deletes it and propagates a DEL; a replica only hides it from its clients ({@code
 * ExpiryMode}) until that DEL arrives.
 *
 * <p>{@code SnapshotWalk} emits every entry as it was at the cut, a slice per round and bucket by
 * bucket, and before a command changes it; large collections go by buckets of their own (decision
 * 0010). In a cluster, database 0 has a table for each hash slot ({@code SlotTables}, decision
 * 0022).
 *
 * <p>{@code Compaction} moves entries and the blocks of values out of sparse slabs, between rounds,
 * when {@code ActiveDefrag} finds waste. No address of an entry or a value is valid after the
 * command that obtained it (decision 0029).
 */
@NullMarked
package dev.millrace.engine.keyspace;

import org.jspecify.annotations.NullMarked;
