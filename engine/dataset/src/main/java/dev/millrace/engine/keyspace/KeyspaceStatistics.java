package dev.millrace.engine.keyspace;

/**
 * The keyspace counters reported by INFO, counted since startup or the last CONFIG RESETSTAT. Owned
 * by: executor thread.
 */
public final class KeyspaceStatistics {
  private long expiredFields;
  long hits;
  long misses;
  long expiredKeys;
  long activelyExpiredKeys;
  long activelyExpiredFields;
  long evictedKeys;
  long lazyFreedObjects;
  long expireTimeCapReached;
  long expiryNanos;
  double expiredStaleFraction;
  long defragHits;
  long defragMisses;
  long defragKeyHits;
  long defragKeyMisses;
  long defragNanos;
  long currentDefragNanos;

  KeyspaceStatistics() {}

  /** keyspace_hits: read lookups that found a live entry. */
  public long hits() {
    return hits;
  }

  /** keyspace_misses: read lookups that found no live entry. */
  public long misses() {
    return misses;
  }

  /** expired_keys. */
  public long expiredKeys() {
    return expiredKeys;
  }

  /** evicted_keys. */
  public long evictedKeys() {
    return evictedKeys;
  }

  /** lazyfreed_objects: entries freed incrementally rather than at once. */
  public long lazyFreedObjects() {
    return lazyFreedObjects;
  }

  /** expired_time_cap_reached_count: active expiry runs that hit their time limit. */
  public long expireTimeCapReached() {
    return expireTimeCapReached;
  }

  /** expire_cycle_cpu_milliseconds, in ns: executor time spent on active expiry. */
  public long expiryNanos() {
    return expiryNanos;
  }

  /** expired_stale_perc: the estimated fraction of keys with a TTL that have expired, 0 to 1. */
  public double expiredStaleFraction() {
    return expiredStaleFraction;
  }

  /** active_defrag_hits: blocks that were moved. */
  public long defragHits() {
    return defragHits;
  }

  /** active_defrag_misses: blocks that were examined and left in place. */
  public long defragMisses() {
    return defragMisses;
  }

  /** active_defrag_key_hits: keys with at least one moved block. */
  public long defragKeyHits() {
    return defragKeyHits;
  }

  /** active_defrag_key_misses: keys that were examined and left in place. */
  public long defragKeyMisses() {
    return defragKeyMisses;
  }

  /** total_active_defrag_time, in ns: elapsed time during which defragmentation was active. */
  public long defragNanos() {
    return defragNanos;
  }

  /** current_active_defrag_time, in ns: time since defragmentation last started; 0 when idle. */
  public long currentDefragNanos() {
    return currentDefragNanos;
  }

  /** CONFIG RESETSTAT. */
  public void reset() {
    expiredFields = 0;
    hits = 0;
    misses = 0;
    expiredKeys = 0;
    activelyExpiredKeys = 0;
    activelyExpiredFields = 0;
    evictedKeys = 0;
    lazyFreedObjects = 0;
    expireTimeCapReached = 0;
    expiryNanos = 0;
    expiredStaleFraction = 0;
    defragHits = 0;
    defragMisses = 0;
    defragKeyHits = 0;
    defragKeyMisses = 0;
    defragNanos = 0;
    currentDefragNanos = 0;
  }

  /** Hash fields deleted because they expired. */
  public long expiredFields() {
    return expiredFields;
  }

  /** The number of {@link #expiredKeys} deleted by active expiry rather than on access. */
  public long activelyExpiredKeys() {
    return activelyExpiredKeys;
  }

  /** The number of {@link #expiredFields} deleted by active expiry rather than on access. */
  public long activelyExpiredFields() {
    return activelyExpiredFields;
  }

  public void fieldExpired() {
    expiredFields++;
  }

  /** Counts hash fields as expired when a command gives them an expiry time in the past. */
  public void fieldsExpiredOnArrival(int fields) {
    expiredFields += fields;
  }

  /** Counts a key that was not stored, because its expiry was in the past. */
  public void keyExpiredOnArrival() {
    expiredKeys++;
  }
}
