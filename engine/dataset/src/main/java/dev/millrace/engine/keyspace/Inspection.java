package dev.millrace.engine.keyspace;

/**
 * Key introspection: OBJECT, TYPE, MEMORY USAGE, and the LRU/LFU data that DUMP, RESTORE and
 * loading preserve. Owned by: executor thread.
 */
public final class Inspection {
  private static final int COUNTER_MAX = 255;

  private final EntryStore store;
  private final Recency recency;

  Inspection(EntryStore store, Recency recency) {
    this.store = store;
    this.recency = recency;
  }

  /** The memory used by the entry, its value and the hash table pointers to the entry. */
  public long memoryUsage(long entry) {
    int tables = Entry.hasExpiry(entry) ? 2 : 1;
    return store.bytes(entry) + tables * EntryTables.SLOT_BYTES;
  }

  /** The entry's type, as reported by TYPE. */
  public String typeName(long entry) {
    return store.typeOf(entry).name();
  }

  /** The entry's encoding, as reported by OBJECT ENCODING. */
  public String encodingName(long entry) {
    return store.typeOf(entry).encodingName(entry);
  }

  /** OBJECT IDLETIME: seconds since the last access; meaningless under an LFU policy. */
  public long idleSeconds(long entry) {
    return recency.idleMillis(Entry.access(entry)) / 1000;
  }

  /** OBJECT FREQ: the LFU counter after decay; meaningless unless the policy is LFU. */
  public int frequency(long entry) {
    return recency.frequency(Entry.access(entry));
  }

  /**
   * Sets the entry's idle time, for RESTORE or when loading an RDB. Does nothing under an LFU
   * policy.
   */
  public void setIdleSeconds(long entry, long seconds) {
    if (!recency.isLfu()) {
      Entry.setAccess(entry, recency.idleFor(seconds));
    }
  }

  /** Sets the entry's LFU counter (RESTORE, loading). No effect unless the policy is LFU. */
  public void setFrequency(long entry, int counter) {
    if (counter < 0 || counter > COUNTER_MAX) {
      throw new IllegalArgumentException("counter " + counter);
    }
    if (recency.isLfu()) {
      Entry.setAccess(entry, recency.lfuBits(counter));
    }
  }
}
