package dev.millrace.engine.following.link;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * How far this replica is, as it tells its master: what it has applied, and what of that is on its
 * disk.
 *
 * <p>Owned by: executor thread; {@link #ack} any.
 */
public final class ReplicaProgress {
  private static final long NOT_AWAITED = Long.MAX_VALUE;
  private static final long AS_APPLIED = -2;

  private final BooleanSupplier tellsAll;
  private volatile long appliedOffset;

  // -1 while no start would find anything there.
  private volatile long durableOffset = -1;

  // What the master is to be told of as soon as it is on disk.
  private long awaited = NOT_AWAITED;
  private boolean asked;
  private volatile boolean isWritable = true;

  /**
   * Nothing is applied yet.
   *
   * @param tellsAll whether the master waits for all that comes to our disk
   */
  public ReplicaProgress(BooleanSupplier tellsAll) {
    this.tellsAll = tellsAll;
  }

  /** So much is applied; true when the master has asked for that. */
  public boolean applied(long offset) {
    appliedOffset = offset;
    boolean wanted = asked;
    asked = false;
    return wanted;
  }

  /** So much is on disk; true when that is what the master waits for. */
  public boolean durable(long offset) {
    boolean isNews = offset > durableOffset && tellsAll.getAsBoolean();
    durableOffset = offset;
    if (awaited == AS_APPLIED) {
      awaited = appliedOffset;
    }
    boolean isThere = offset >= awaited;
    if (isThere) {
      awaited = NOT_AWAITED;
    }
    return isThere || isNews;
  }

  /** Notes whether it could accept writes as a master; true if that has changed. */
  boolean writable(boolean now) {
    boolean before = isWritable;
    isWritable = now;
    return now != before;
  }

  /** The master wants to know, and again when what is applied by now is on disk. */
  public void asked() {
    asked = true;
    awaited = AS_APPLIED;
  }

  /** The command that reports both offsets to the master. */
  public String[] ack() {
    List<String> words = new ArrayList<>(List.of("REPLCONF", "ACK", Long.toString(appliedOffset)));
    // A master ignores the pairs that it does not know.
    long durable = durableOffset;
    if (durable >= 0) {
      words.addAll(List.of("FACK", Long.toString(durable)));
    }
    if (!isWritable) {
      words.addAll(List.of("WRITABLE", "0"));
    }
    return words.toArray(String[]::new);
  }
}
