package dev.millrace.engine.core;

import dev.millrace.engine.admin.info.LoadingStatus;
import dev.millrace.engine.config.Config;

/**
 * A dataset that is being loaded, the server's own at its start or a master's, and what clients get
 * meanwhile.
 *
 * <p>Owned by: executor thread; {@link #progressed} by the thread that loads.
 */
public final class Loading {
  /** What clients get. */
  public enum Kind {
    /** Nothing is being loaded. */
    NONE,
    /** {@code -LOADING}. */
    BLOCKING,
    /** {@code -LOADING} too, while a full sync is loaded beside a dataset of no keys. */
    FIRST_SYNC,
    /** The old dataset, which is a later state of the one that is being loaded, and any command. */
    BESIDE,
    /** The old dataset, while a full sync is loaded beside it. */
    ASYNC
  }

  /**
   * Whether anybody is to see that so much is loaded. Redis answers nobody before it has loaded
   * {@code loading-process-events-interval-bytes}, so nobody ever sees it load less; here the old
   * dataset is served for that moment.
   */
  public static boolean isSeen(Config config, long bytes) {
    return bytes > config.persistence.loadingProcessEventsIntervalBytes.value();
  }

  private Kind kind = Kind.NONE;
  private long startedMillis;
  private long totalBytes;
  private volatile long loadedBytes;
  private volatile long memoryBytes;

  /**
   * It begins.
   *
   * @param bytes length of the RDB, and of the log after it; -1 when it is not known
   */
  public void begin(Kind what, long bytes, long nowMillis) {
    kind = what;
    startedMillis = nowMillis;
    totalBytes = bytes;
    loadedBytes = 0;
    memoryBytes = 0;
  }

  /** It is over, well or not. */
  public void end() {
    kind = Kind.NONE;
    memoryBytes = 0;
  }

  /** How much of it has been read, and how much memory its keys take. */
  public void progressed(long bytes, long memory) {
    loadedBytes = bytes;
    memoryBytes = memory;
  }

  public boolean isBlocking() {
    return kind == Kind.BLOCKING || kind == Kind.FIRST_SYNC;
  }

  /** Whether a change of role simply ends it: the dataset from before is untouched. */
  public boolean yieldsToRoleChange() {
    return kind == Kind.ASYNC || kind == Kind.FIRST_SYNC;
  }

  /** Whether the dataset is absent, or about to lose writes by a rollback. */
  public boolean preventsPromotion() {
    return isUnderWay() && !isAsync();
  }

  public boolean isAsync() {
    return kind == Kind.ASYNC;
  }

  public boolean isUnderWay() {
    return kind != Kind.NONE;
  }

  /** Memory of the keys loaded so far, beside that of the dataset that is served. */
  public long memoryBytes() {
    // The thread of a load that was ended may report once more.
    return isUnderWay() ? memoryBytes : 0;
  }

  /** What INFO shows of it. */
  public LoadingStatus status() {
    return new LoadingStatus(isBlocking(), isAsync(), startedMillis, totalBytes, loadedBytes);
  }
}
