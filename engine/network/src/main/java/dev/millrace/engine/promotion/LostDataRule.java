package dev.millrace.engine.promotion;

import dev.millrace.backlog.ReplicationHistory;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/**
 * Decides whether a master has lost data that a replica has, and must be replaced (law L5). A pure
 * function for server, cluster and Sentinel, whose table is in {@code docs/reference/lost-data.md}.
 */
public final class LostDataRule {
  public static final long UNKNOWN_KEYS = -1;

  /**
   * How long a failover may take. Once a master was found {@link Verdict#BEHIND}, writes that it
   * accepts within this time do not call the failover off, or both sides could lose theirs.
   */
  public static final long FAILOVER_MILLIS = 10_000;

  /** A dataset's replication IDs, its offset, and its number of keys or {@link #UNKNOWN_KEYS}. */
  public record Dataset(ReplicationHistory history, long offset, long keys) {}

  /**
   * What is known about the master's process.
   *
   * @param isUnchanged whether no client has changed the dataset since the start. Pings, published
   *     messages and expiry raise the offset all the same
   * @param keepsIds whether the replica's master would have kept its IDs through a restart
   */
  public record Start(boolean isUnchanged, boolean keepsIds) {
    public static final Start UNKNOWN = new Start(false, false);

    /** Reads a master's INFO. A stock server counts its changes only since the last save. */
    public static Start of(String info, boolean keepsIds) {
      boolean isUnchanged =
          has(info, "changes_since_load:0")
              || Stream.of(
                      "rdb_changes_since_last_save:0", "rdb_saves:0", "rdb_last_bgsave_time_sec:-1")
                  .allMatch(line -> has(info, line));
      return new Start(isUnchanged, keepsIds);
    }

    private static boolean has(String info, String line) {
      return info.contains("\n" + line + "\r");
    }
  }

  /** The rows of the table. */
  public enum Verdict {
    /** The master has all of the replica's writes. */
    INTACT,
    /** The replica has all of the master's writes, and more. It replaces the master. */
    BEHIND,
    /** The master has lost its latest writes, and accepted others. It stays the master. */
    DIVERGED,
    /** The master has another dataset than the one that the replica followed, and is replaced. */
    FOREIGN,
    /** They share no ID, but Redis and Valkey lose theirs when they load an AOF. */
    INCONCLUSIVE
  }

  private LostDataRule() {}

  /**
   * Compares a master with a replica.
   *
   * @param hasWritesAfter whether the replica's stream may hold a write after an offset
   */
  public static Verdict judge(
      Dataset master, Start start, Dataset replica, LongPredicate hasWritesAfter) {
    long shared = sharedOffset(master, replica);
    if (shared < 0) {
      boolean isForeign = hasFewKeys(master, replica) || (start.keepsIds && replica.keys != 0);
      return isForeign ? Verdict.FOREIGN : Verdict.INCONCLUSIVE;
    }
    if (shared == replica.offset || !hasWritesAfter.test(shared)) {
      return Verdict.INTACT;
    }
    boolean hasLoadedOtherWrites = master.history.previousValidUpTo() > shared;
    if (!hasLoadedOtherWrites && (master.offset == shared || start.isUnchanged)) {
      return Verdict.BEHIND;
    }
    boolean hasLostOnlyItsTail =
        !hasLoadedOtherWrites && master.history.validUpTo(replica.history.id()) >= 0;
    return hasLostOnlyItsTail || replica.keys == 0 ? Verdict.DIVERGED : Verdict.FOREIGN;
  }

  /** The offset up to which both have the same stream; -1 if they share no ID. */
  public static long sharedOffset(Dataset master, Dataset replica) {
    long end = Math.min(master.offset, replica.offset);
    return Math.min(end, master.history.sharedUpTo(replica.history));
  }

  /** Whether a dataset has too few keys to pass for one with {@code expectedKeys}. */
  public static boolean areFew(long keys, long expectedKeys) {
    return keys * 2 < expectedKeys;
  }

  /** Without key counts, the offsets stand in. */
  private static boolean hasFewKeys(Dataset master, Dataset replica) {
    boolean areCounted = master.keys != UNKNOWN_KEYS && replica.keys != UNKNOWN_KEYS;
    return areCounted ? areFew(master.keys, replica.keys) : master.offset < replica.offset;
  }
}
