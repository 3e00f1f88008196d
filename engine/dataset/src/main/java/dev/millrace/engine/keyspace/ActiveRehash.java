package dev.millrace.engine.keyspace;

/** Rehashes the tables of all databases in time slices, one database after the other. */
final class ActiveRehash {
  private static final int BUCKETS_PER_STEP = 64;

  private final Database[] databases;
  private final KeyspaceClock clock;
  private int next;

  ActiveRehash(Database[] databases, KeyspaceClock clock) {
    this.databases = databases;
    this.clock = clock;
  }

  /** Works for up to about {@code budgetNanos}, and returns whether more remains. */
  boolean slice(long budgetNanos) {
    long start = clock.nanos();
    for (int idle = 0; idle < databases.length; ) {
      if (!databases[next].tables().rehashStep(BUCKETS_PER_STEP)) {
        next = (next + 1) % databases.length;
        idle++;
      } else if (clock.nanos() - start >= budgetNanos) {
        return true;
      } else {
        idle = 0;
      }
    }
    return false;
  }
}
