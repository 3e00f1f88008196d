package dev.millrace.engine.core;

import dev.millrace.engine.admin.info.LoadingStatus;
import dev.millrace.engine.config.Config;

/**
 * The state of a dataset load, at startup or from a master, and how clients are served during it.
 *
 * <p>Owned by: executor thread; the loading thread calls {@link #progressed}.
 */
public final class Loading {
  /** How clients are served during the load. */
  public enum Kind {
    /** Nothing is being loaded. */
    NONE,
    /** Clients get {@code -LOADING}. */
    BLOCKING,
    /** Clients get {@code -LOADING} while a full sync is loaded alongside an empty dataset. */
    FIRST_SYNC,
    /**
     * All commands keep running on the current dataset while a rollback loads an earlier version in
     * the background.
     */
    BESIDE,
    /** The old dataset is served while a full sync is loaded alongside it. */
    ASYNC
  }

  /**
   * Whether a load is large enough that clients should notice it, for example by a LOADING error.
   * Redis first replies to clients after loading {@code loading-process-events-interval-bytes}, so
   * they never notice a smaller load. To match that, Millrace keeps serving the old dataset during
   * a smaller load.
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
   * Starts a load.
   *
   * @param bytes total size of the RDB and the AOF segments after it; -1 if unknown
   */
  public void begin(Kind what, long bytes, long nowMillis) {
    kind = what;
    startedMillis = nowMillis;
    totalBytes = bytes;
    loadedBytes = 0;
    memoryBytes = 0;
  }

  /** Ends the load, whether it succeeded or failed. */
  public void end() {
    kind = Kind.NONE;
    memoryBytes = 0;
  }

  /** Reports the bytes read so far and the memory used by the loaded keys. */
  public void progressed(long bytes, long memory) {
    loadedBytes = bytes;
    memoryBytes = memory;
  }

  public boolean isBlocking() {
    return kind == Kind.BLOCKING || kind == Kind.FIRST_SYNC;
  }

  /**
   * Whether a command such as REPLICAOF may run now and cancel the load. That is safe if the load
   * has not touched the old dataset.
   */
  public boolean yieldsToRoleChange() {
    return kind == Kind.ASYNC || kind == Kind.FIRST_SYNC;
  }

  /**
   * Whether this server must not be promoted to master during the current load. That is the case if
   * it has no dataset yet, or if a rollback is about to discard some of its writes.
   */
  public boolean preventsPromotion() {
    return isUnderWay() && !isAsync();
  }

  public boolean isAsync() {
    return kind == Kind.ASYNC;
  }

  public boolean isUnderWay() {
    return kind != Kind.NONE;
  }

  /** Memory used by the keys loaded so far, in addition to the live dataset. */
  public long memoryBytes() {
    // The thread of a cancelled load may still report progress once.
    return isUnderWay() ? memoryBytes : 0;
  }

  /** The loading status for INFO. */
  public LoadingStatus status() {
    return new LoadingStatus(isBlocking(), isAsync(), startedMillis, totalBytes, loadedBytes);
  }
}
