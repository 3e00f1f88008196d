package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import dev.millrace.engine.struct.Dict;

/**
 * Prefetches the data of upcoming commands into the CPU cache, one group of commands at a time. The
 * executor then stalls on memory once per group instead of several times per command. In a dataset
 * larger than the CPU caches, such stalls dominate the cost of a short command.
 *
 * <p>Each key's hash bucket is loaded first, then its entry. For a large collection, the member's
 * bucket and the member follow.
 *
 * <p>Prefetching is speculative: a SELECT or another earlier command in the batch may make it
 * useless.
 *
 * <p>Owned by: executor thread.
 */
public final class LookAhead {
  /**
   * The number of commands prefetched together. A CPU core supports about this many outstanding
   * loads.
   */
  public static final int GROUP = 16;

  /** The maximum number of keys prefetched for one command; more would not stay in the caches. */
  private static final int KEYS_MAX = 1024;

  /** An expiry table with fewer keys stays in the caches. */
  private static final int EXPIRING_CACHED_MAX = 10_000;

  private final Keyspace keyspace;
  private final long[] keyHashes = new long[KEYS_MAX];

  // The addresses of the key entries that are waiting to be prefetched.
  private final long[] entries = new long[GROUP];
  private int found;

  // The collection members, such as hash fields, that still have to be prefetched. Each is given by
  // its hash table and its hash. Their buckets are already prefetched.
  private final long[] dicts = new long[GROUP];
  private final long[] memberHashes = new long[GROUP];
  private int members;

  /** Keeps the loads from being optimized away. */
  private long touched;

  public LookAhead(Keyspace keyspace) {
    this.keyspace = keyspace;
  }

  /**
   * Prefetches data in two stages. Call before running each group of {@link #GROUP} commands.
   *
   * <p>For the group that starts at index {@code from}, this loads the key entries and collection
   * members. For the following group, it loads only the hash buckets. The batch's first group is
   * skipped, because it was prefetched when the batch was dequeued.
   */
  public void advance(RequestBuffer batch, int from, int databaseIndex) {
    if (from > 0) {
      loadEntries(batch, from, databaseIndex);
      endEntries();
      loadMembers(batch, from, databaseIndex);
      endMembers();
    }
    loadBuckets(batch, from + GROUP, databaseIndex);
  }

  /** Prefetches the keys' hash buckets for the group of commands at index {@code from}. */
  public void loadBuckets(RequestBuffer batch, int from, int databaseIndex) {
    Database database = keyspace.database(databaseIndex);
    int end = Math.min(batch.count(), from + GROUP);
    for (int i = from; i < end; i++) {
      long hash = batch.likelyKeyHash(i, keyspace.hashing());
      if (hash != 0) {
        database.prefetch(hash);
      }
    }
    loadExpiryBuckets(batch, from, end, database);
  }

  /**
   * Prefetches the buckets that the commands {@code [from, end)} may change in the expiry table.
   */
  static void loadExpiryBuckets(RequestBuffer batch, int from, int end, Database database) {
    if (database.expiring() < EXPIRING_CACHED_MAX) {
      return;
    }
    for (int i = from; i < end; i++) {
      if (batch.command(i) instanceof Command command && command.isWrite()) {
        database.expiry().prefetch(batch.keyHash(i));
      }
    }
  }

  /**
   * Finds the key entries for a group of commands, and prefetches them {@link #GROUP} at a time.
   * Call {@link #endEntries} afterwards to prefetch the remainder.
   */
  public void loadEntries(RequestBuffer batch, int from, int databaseIndex) {
    Database database = keyspace.database(databaseIndex);
    int end = Math.min(batch.count(), from + GROUP);
    for (int i = from; i < end; i++) {
      long hash = batch.likelyKeyHash(i, keyspace.hashing());
      if (hash != 0) {
        addEntry(database.likely(hash));
      }
    }
  }

  /** Prefetches the entries of a multi-key command such as MGET, MSET or DEL. */
  public void loadKeys(Request request, Command command, int databaseIndex) {
    Database database = keyspace.database(databaseIndex);
    int count = 0;
    for (int i = command.firstKey(); i < request.argc() && count < KEYS_MAX; i += command.step()) {
      keyHashes[count] = keyspace.hash(request.address(i), request.length(i));
      count++;
    }
    for (int i = 0; i < count; i++) {
      database.prefetch(keyHashes[i]);
    }
    for (int i = 0; i < count; i++) {
      addEntry(database.likely(keyHashes[i]));
    }
    endEntries();
  }

  private void addEntry(long entry) {
    if (entry != 0) {
      entries[found] = entry;
      found++;
      if (found == GROUP) {
        endEntries();
      }
    }
  }

  /** Prefetches the entries found so far. */
  public void endEntries() {
    touched += Memory.prefetch(entries, found);
    found = 0;
  }

  /**
   * Starts prefetching the collection members, such as hash fields, that a group of commands will
   * access. The commands' keys must already be prefetched. Call {@link #endMembers} to finish, and
   * do not modify the dataset in between.
   */
  public void loadMembers(RequestBuffer batch, int from, int databaseIndex) {
    Database database = keyspace.database(databaseIndex);
    int end = Math.min(batch.count(), from + GROUP);
    for (int i = from; i < end; i++) {
      long memberHash = batch.memberHash(i);
      long dict = memberHash == 0 ? 0 : database.membersDict(batch.keyHash(i));
      if (dict != 0) {
        touched += Dict.touchStored(dict, memberHash);
        add(dict, memberHash);
      }
    }
  }

  private void add(long dict, long memberHash) {
    dicts[members] = dict;
    memberHashes[members] = memberHash;
    members++;
    if (members == GROUP) {
      endMembers();
    }
  }

  /** Prefetches the collection members that {@link #loadMembers} left pending. */
  public void endMembers() {
    for (int i = 0; i < members; i++) {
      touched += Dict.touchEntryStored(dicts[i], memberHashes[i]);
    }
    members = 0;
  }

  @Override
  public String toString() {
    return "LookAhead{touched=" + touched + "}";
  }
}
