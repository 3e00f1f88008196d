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
    /** A full sync is loading, and the old dataset is empty. Clients get {@code -LOADING}. */
    FIRST_SYNC,
    /**
     * All commands keep running on the current dataset while a rollback loads an earlier version in
     * the background.
     */
    BESIDE,
    /** The old dataset is served while a full sync is loaded alongside it. */
    ASYNC,

    /**
     * As {@link #ASYNC}, while the AOF moves on to a base that comes first. A change of role would
     * now cost that AOF, so it is refused for these few fsyncs, as Redis does in any such load.
     */
    SWAP
  }

  /**
   * Whether loading this many bytes should be visible to clients, for example as LOADING errors.
   * During a small load, Millrace keeps serving the old dataset instead.
   *
   * <p>This mimics Redis. While loading, Redis first replies to clients after {@code
   * loading-process-events-interval-bytes}, so a smaller load never causes a LOADING error.
   */
  public static boolean isVisibleToClients(Config config, long bytes) {
    return bytes > config.persistence.loadingProcessEventsIntervalBytes.value();
  }

  // The warm-up reads it too.
  private volatile Kind kind = Kind.NONE;
  private long startedMillis;
  private long totalBytes;
  private volatile long loadedBytes;
  private volatile long memoryBytes;

  /**
   * Starts a load.
   *
   * @param bytes total size of the RDB and the AOF segments after it; -1 if unknown
   */
  public void begin(Kind loadKind, long bytes, long nowMillis) {
    kind = loadKind;
    startedMillis = nowMillis;
    totalBytes = bytes;
    loadedBytes = 0;
    memoryBytes = 0;
  }

  /** Enters {@link Kind#SWAP}, unless clients are refused anyway. */
  public void swap() {
    kind = isBlocking() ? Kind.BLOCKING : Kind.SWAP;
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
  public boolean allowsRoleChange() {
    return kind == Kind.ASYNC || kind == Kind.FIRST_SYNC;
  }

  /**
   * Whether the current load prevents a promotion to master. True if the server has no dataset yet,
   * if a rollback is about to discard some of its writes, or during a {@link Kind#SWAP}.
   */
  public boolean preventsPromotion() {
    return isInProgress() && kind != Kind.ASYNC;
  }

  public boolean isAsync() {
    return kind == Kind.ASYNC || kind == Kind.SWAP;
  }

  public boolean isInProgress() {
    return kind != Kind.NONE;
  }

  /** The memory used by the keys loaded so far. The live dataset is not included. */
  public long memoryBytes() {
    // Ignore the field after a load has ended. If the load was cancelled, its thread may still
    // update the field one more time.
    return isInProgress() ? memoryBytes : 0;
  }

  /** The loading status for INFO. */
  public LoadingStatus status() {
    return new LoadingStatus(isBlocking(), isAsync(), startedMillis, totalBytes, loadedBytes);
  }
}
