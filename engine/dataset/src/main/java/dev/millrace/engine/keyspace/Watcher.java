package dev.millrace.engine.keyspace;

import org.jspecify.annotations.Nullable;

/**
 * One client's WATCH state: whether a watched key has changed. Needed only by clients that use
 * WATCH, and modified only by {@link Watches}. Owned by: executor thread.
 */
public final class Watcher {
  boolean changed;
  Watches.@Nullable Watch first;
  long bytes;
  int keys;

  /** Whether the client watches any key now. */
  public boolean isWatching() {
    return first != null;
  }

  /** The number of keys that the client watches. */
  public int keys() {
    return keys;
  }

  /** The approximate memory used by this client's watches. */
  public long memoryBytes() {
    return bytes;
  }

  /** Whether a watched key has changed. {@link Watches#mustAbort} also checks for expiry. */
  public boolean hasSeenChange() {
    return changed;
  }
}
