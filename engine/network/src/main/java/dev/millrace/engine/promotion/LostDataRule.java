package dev.millrace.engine.promotion;

import dev.millrace.backlog.ReplicationHistory;

/**
 * Finds out whether a master has lost data that a replica has (law L5). A pure function, whose
 * table is in {@code docs/lost-data.md}. Server, cluster and Sentinel each map its finding to an
 * outcome.
 */
public final class LostDataRule {
  public static final long UNKNOWN_KEYS = -1;

  /** A dataset's replication IDs, its offset, and its number of keys or {@link #UNKNOWN_KEYS}. */
  public record Dataset(ReplicationHistory history, long offset, long keys) {}

  /** What the replication IDs and offsets show about the master. */
  public enum Relation {
    /** It has all that the replica has. */
    CONTINUES,
    /** Its current ID began with an earlier state of the replica's current history. */
    OLDER,
    /** Its current ID began with a state from before the replica's current ID. */
    ANCESTOR,
    /** It left the replica's current history, and had other writes before its current ID began. */
    BRANCHED,
    /** The same, but it left before the replica's current ID began. */
    SIBLING,
    /** It shares no ID with the replica. Redis and Valkey lose theirs when they load an AOF. */
    UNRELATED
  }

  /** Both have the same stream up to {@code sharedOffset}, which is -1 if they share no ID. */
  public record Finding(
      Relation relation, long sharedOffset, boolean isBehind, boolean hasFewKeys) {}

  private LostDataRule() {}

  /** Without key counts, a master that is behind counts as having few keys. */
  public static Finding find(Dataset master, Dataset replica) {
    long end = Math.min(master.offset, replica.offset);
    long shared = Math.min(end, master.history.sharedUpTo(replica.history));
    boolean isBehind = master.offset < replica.offset;
    boolean areCounted = master.keys != UNKNOWN_KEYS && replica.keys != UNKNOWN_KEYS;
    boolean hasFewKeys = areCounted ? areFew(master.keys, replica.keys) : isBehind;
    return new Finding(relation(master, replica, shared), shared, isBehind, hasFewKeys);
  }

  /** Whether a dataset has too few keys to pass for one with {@code expectedKeys}. */
  public static boolean areFew(long keys, long expectedKeys) {
    return keys * 2 < expectedKeys;
  }

  private static Relation relation(Dataset master, Dataset replica, long shared) {
    if (shared < 0) {
      return Relation.UNRELATED;
    }
    if (shared == replica.offset) {
      return Relation.CONTINUES;
    }
    boolean knowsId = master.history.validUpTo(replica.history.id()) >= 0;
    if (master.history.previousValidUpTo() > shared) {
      return knowsId ? Relation.BRANCHED : Relation.SIBLING;
    }
    return knowsId ? Relation.OLDER : Relation.ANCESTOR;
  }
}
