package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import dev.millrace.engine.struct.Dict;

/**
 * Starts to load what the next commands will read, many at a time, so that the executor waits for
 * memory once per group and not several times per command: first the buckets of their keys; when
 * those have come, the entries the buckets lead to; and for commands on members of a large
 * collection the buckets of the members, then the members. In a dataset larger than the caches
 * these loads are most of what a short command costs.
 *
 * <p>It only guesses: a SELECT in the batch, or a command before, may make it load in vain.
 *
 * <p>Owned by: executor thread.
 */
public final class LookAhead {
  /** Commands looked at together; a processor has about as many loads under way at once. */
  public static final int GROUP = 16;

  /** Keys of one command that are loaded ahead: more would not stay in the caches. */
  private static final int KEYS_MAX = 1024;

  private final Keyspace keyspace;
  private final long[] keyHashes = new long[KEYS_MAX];

  // The entries that were found, and nothing else since.
  private final long[] entries = new long[GROUP];
  private int found;

  // The members whose buckets were asked for, and nothing else since.
  private final long[] dicts = new long[GROUP];
  private final long[] memberHashes = new long[GROUP];
  private int members;

  /** Keeps the loads from being optimized away. */
  private long touched;

  /** Looks ahead in that keyspace. */
  public LookAhead(Keyspace keyspace) {
    this.keyspace = keyspace;
  }

  /**
   * Before the group that begins at {@code from} runs: asks for its entries, whose buckets were
   * asked for a group earlier, for its members, and for the buckets of the next group, which have
   * the whole group's time to come. The first group's were asked for when its batch was taken.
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

  /** All that the first group of a batch will read, when there is only this batch to look at. */
  public void begin(RequestBuffer batch, int databaseIndex) {
    loadBuckets(batch, 0, databaseIndex);
    loadEntries(batch, 0, databaseIndex);
    endEntries();
    loadMembers(batch, 0, databaseIndex);
    endMembers();
  }

  /** Starts to load the buckets of the group of commands that begins at {@code from}. */
  public void loadBuckets(RequestBuffer batch, int from, int databaseIndex) {
    Database database = keyspace.database(databaseIndex);
    int end = Math.min(batch.count(), from + GROUP);
    for (int i = from; i < end; i++) {
      long hash = batch.keyHash(i);
      if (hash != 0) {
        database.prefetch(hash);
      }
    }
  }

  /**
   * Looks for the entries of the same group, in buckets that were asked for before. The last of
   * them begin to load with {@link #endEntries}.
   */
  public void loadEntries(RequestBuffer batch, int from, int databaseIndex) {
    Database database = keyspace.database(databaseIndex);
    int end = Math.min(batch.count(), from + GROUP);
    for (int i = from; i < end; i++) {
      long hash = batch.keyHash(i);
      if (hash != 0) {
        addEntry(database.likely(hash));
      }
    }
  }

  /** Before a command with a list of keys runs (MGET, MSET, DEL): loads the entries of those. */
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

  /** Starts to load the entries that were found. */
  public void endEntries() {
    touched += Memory.loadAhead(entries, found);
    found = 0;
  }

  /**
   * Starts to load the members of the same group, from entries that were asked for before. Of the
   * last ones only the buckets: {@link #endMembers} must follow before anything is changed.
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

  /** Starts to load the members whose buckets have been asked for. */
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
