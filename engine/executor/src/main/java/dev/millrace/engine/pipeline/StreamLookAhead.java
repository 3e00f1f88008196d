package dev.millrace.engine.pipeline;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.CacheLines;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.protocol.RequestBuffer;
import dev.millrace.engine.struct.Dict;

/**
 * Prefetches the data of a replication stream's next commands. A stream is known far ahead and
 * consists of writes, so this goes further than {@link LookAhead}: larger groups, and whole small
 * collections.
 *
 * <p>Each stage reads only what the one before has loaded. The dataset does not change in between.
 *
 * <p>Owned by: the thread that owns the dataset.
 */
public final class StreamLookAhead {
  /** The number of commands whose data fits in a core's own cache. */
  public static final int GROUP = 64;

  /** Beyond this, the CPU's own prefetcher follows a sequential access. */
  private static final int VALUE_BYTES_MAX = 512;

  private final Keyspace keyspace;
  private final CacheLines lines = new CacheLines();

  // Parallel arrays. Each stage keeps the commands that the next one has work for.
  private final int[] commands = new int[GROUP];
  private final long[] entries = new long[GROUP];
  private final long[] dicts = new long[GROUP];
  private final long[] memberHashes = new long[GROUP];

  /** Keeps the loads from being optimized away. */
  private long touched;

  public StreamLookAhead(Keyspace keyspace) {
    this.keyspace = keyspace;
  }

  /** Prefetches for the commands {@code [from, end)}, which are at most {@link #GROUP}. */
  public void load(RequestBuffer batch, int from, int end, int databaseIndex) {
    Database database = keyspace.database(databaseIndex);
    for (int i = from; i < end; i++) {
      if (batch.keyHash(i) != 0) {
        database.prefetch(batch.keyHash(i));
      }
    }
    LookAhead.loadExpiryBuckets(batch, from, end, database);
    int keys = loadEntries(batch, from, end, database);
    loadItems(loadValues(batch, keys, database));
  }

  private int loadEntries(RequestBuffer batch, int from, int end, Database database) {
    int count = 0;
    for (int i = from; i < end; i++) {
      long entry = batch.keyHash(i) == 0 ? 0 : database.likely(batch.keyHash(i));
      if (entry != 0) {
        commands[count] = i;
        entries[count] = entry;
        count++;
      }
    }
    touched += Memory.prefetch(entries, count);
    return count;
  }

  /**
   * Loads a small collection, or the bucket of a large one's member. Returns the number of buckets.
   */
  private int loadValues(RequestBuffer batch, int keys, Database database) {
    int count = 0;
    for (int i = 0; i < keys; i++) {
      long entry = entries[i];
      if (Entry.type(entry) == Entry.STRING) {
        continue;
      }
      long dict = database.membersDictOf(entry);
      long hash = dict == 0 ? 0 : batch.memberHash(commands[i]);
      if (hash == 0) {
        long value = Entry.inlineAddress(entry);
        lines.add(value, value + Math.min(Entry.inlineBytes(entry), VALUE_BYTES_MAX));
      } else {
        long bucket = Dict.bucketStored(dict, hash);
        lines.add(bucket, bucket + 1);
        dicts[count] = dict;
        memberHashes[count] = hash;
        count++;
      }
    }
    lines.load();
    return count;
  }

  private void loadItems(int members) {
    for (int i = 0; i < members; i++) {
      long item = Dict.likelyStored(dicts[i], memberHashes[i]);
      if (item != 0) {
        lines.add(item, item + 1);
      }
    }
    lines.load();
  }

  @Override
  public String toString() {
    return "StreamLookAhead{touched=" + touched + "}";
  }
}
