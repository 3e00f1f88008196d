package dev.millrace.engine.keyspace;

import dev.millrace.engine.keyspace.EvictionPolicy.Choice;
import dev.millrace.engine.struct.EntrySample;
import java.util.Arrays;

/**
 * Selects keys to evict. Exact LRU would cost memory in every entry, so a few entries are sampled
 * from each database into a small pool of candidates that persists between evictions. The best
 * candidate is evicted.
 *
 * <p>In a large keyspace, the samples for several evictions are drawn together, so that their cache
 * misses overlap.
 *
 * <p>The pool stores addresses and hashes. A candidate may have been freed or moved since it was
 * sampled, so its address is validated against the dict before it is read.
 *
 * <p>Owned by: executor thread.
 */
final class Eviction {
  private static final int POOL_SIZE = 32;

  /** The most evictions that share one round of sampling. */
  private static final int SHARED_MAX = POOL_SIZE / 4;

  /** Evictions share a round only while each takes less than one in this many keys. */
  private static final int KEYS_PER_SHARED = 128;

  private static final int SAMPLED_AT_ONCE = 64;

  private final Keyspace keyspace;
  private final EntrySample sample = new EntrySample();
  private int samples = 5;
  private int evictionsUntilSampling;
  private int nextDatabase;

  // The eviction candidates, sorted by ascending unsigned score. The last one is the best to evict.
  private final long[] poolEntry = new long[POOL_SIZE];
  private final long[] poolHash = new long[POOL_SIZE];
  private final int[] poolDatabase = new int[POOL_SIZE];
  private final long[] poolScore = new long[POOL_SIZE];
  private int pooled;

  Eviction(Keyspace keyspace) {
    this.keyspace = keyspace;
  }

  /** {@code maxmemory-samples}. */
  void samples(int configured) {
    if (configured < 1) {
      throw new IllegalArgumentException("samples " + configured);
    }
    samples = configured;
  }

  /** Clears the eviction candidates, whose scores are invalid after a policy change. */
  void reset() {
    pooled = 0;
  }

  /** Deletes one entry and returns the bytes it occupied, or 0 when the policy finds none. */
  long evictOne(EvictionPolicy policy) {
    return switch (policy.choice()) {
      case NONE -> 0;
      case RANDOM -> evictRandom(policy);
      default -> evictBest(policy);
    };
  }

  private long evictRandom(EvictionPolicy policy) {
    for (int i = 0; i < keyspace.databases(); i++) {
      Database database = keyspace.database(nextDatabase);
      nextDatabase = (nextDatabase + 1) % keyspace.databases();
      long entry = database.tables().sample(policy.isExpiringOnly(), keyspace.random());
      if (entry != 0) {
        return evict(database, entry, keyspace.hashOf(entry));
      }
    }
    return 0;
  }

  private long evictBest(EvictionPolicy policy) {
    while ((evictionsUntilSampling > 0 && pooled > 0) || sampleAll(policy)) {
      while (pooled > 0) {
        int best = --pooled;
        long entry = poolEntry[best];
        Database database = keyspace.database(poolDatabase[best]);
        if (isUnchanged(best, database, policy)) {
          evictionsUntilSampling--;
          return evict(database, entry, poolHash[best]);
        }
      }
    }
    return 0;
  }

  /** Whether a candidate is still the same key, and was not used or given a later expiry. */
  private boolean isUnchanged(int candidate, Database database, EvictionPolicy policy) {
    long entry = poolEntry[candidate];
    return database.tables().holds(entry, poolHash[candidate], policy.isExpiringOnly())
        && keyspace.hashOf(entry) == poolHash[candidate]
        && Long.compareUnsigned(score(policy.choice(), entry), poolScore[candidate]) >= 0;
  }

  /** Deletes an entry to make room; returns the bytes it occupied. */
  private long evict(Database database, long entry, long hash) {
    long bytes = keyspace.inspection().memoryUsage(entry);
    database.tables().unlink(entry, hash);
    keyspace.reportEvicted(database, entry);
    keyspace.lazyFree().release(entry);
    return bytes;
  }

  /**
   * Samples keys from every database into the candidate pool. Returns false if no key is eligible.
   */
  private boolean sampleAll(EvictionPolicy policy) {
    long eligible = 0;
    for (int i = 0; i < keyspace.databases(); i++) {
      eligible += population(keyspace.database(i), policy);
    }
    evictionsUntilSampling = Math.clamp(eligible / KEYS_PER_SHARED, 1, SHARED_MAX);
    boolean any = false;
    for (int i = 0; i < keyspace.databases(); i++) {
      Database database = keyspace.database(i);
      long count = Math.min((long) samples * evictionsUntilSampling, population(database, policy));
      for (; count > 0; count -= SAMPLED_AT_ONCE) {
        any |= sample(database, policy, (int) Math.min(count, SAMPLED_AT_ONCE));
      }
    }
    for (int i = Math.max(0, pooled - evictionsUntilSampling); i < pooled; i++) {
      keyspace.database(poolDatabase[i]).tables().touchForUnlink(poolHash[i]);
    }
    return any || pooled > 0;
  }

  private static long population(Database database, EvictionPolicy policy) {
    return policy.isExpiringOnly() ? database.expiring() : database.size();
  }

  /** Offers about {@code wanted} keys of one database. Returns false if it finds none. */
  private boolean sample(Database database, EvictionPolicy policy, int wanted) {
    EntryTables tables = database.tables();
    sample.clear();
    tables.sample(policy.isExpiringOnly(), keyspace.random(), wanted, sample);
    sample.prefetch();
    boolean any = false;
    for (int i = 0; i < sample.size(); i++) {
      long entry = sample.get(i);
      if (!tables.isCopy(entry)) {
        offer(database.index(), entry, score(policy.choice(), entry));
        any = true;
      }
    }
    // If those buckets were empty or held only copies, single draws search for longer.
    for (int draws = 0; !any && draws < samples; draws++) {
      long entry = tables.sample(policy.isExpiringOnly(), keyspace.random());
      any = entry != 0;
      if (any) {
        offer(database.index(), entry, score(policy.choice(), entry));
      }
    }
    return any;
  }

  private long score(Choice choice, long entry) {
    int access = Entry.access(entry);
    return switch (choice) {
      case LRU -> keyspace.recency().idleMillis(access);
      case LFU -> 255 - keyspace.recency().frequency(access);
      case TTL -> -1L - Entry.expireAt(entry);
      default -> throw new IllegalStateException("no score for " + choice);
    };
  }

  private void offer(int database, long entry, long score) {
    if (pooled == POOL_SIZE && Long.compareUnsigned(score, poolScore[0]) <= 0) {
      return;
    }
    int position = 0;
    for (int i = 0; i < pooled; i++) {
      if (poolEntry[i] == entry && poolDatabase[i] == database) {
        return;
      }
      position += Long.compareUnsigned(poolScore[i], score) < 0 ? 1 : 0;
    }
    if (pooled < POOL_SIZE) {
      for (int i = pooled++; i > position; i--) {
        move(i - 1, i);
      }
    } else {
      position--;
      for (int i = 0; i < position; i++) {
        move(i + 1, i);
      }
    }
    poolEntry[position] = entry;
    poolHash[position] = keyspace.hashOf(entry);
    poolDatabase[position] = database;
    poolScore[position] = score;
  }

  private void move(int from, int to) {
    poolEntry[to] = poolEntry[from];
    poolHash[to] = poolHash[from];
    poolDatabase[to] = poolDatabase[from];
    poolScore[to] = poolScore[from];
  }

  @Override
  public String toString() {
    return "eviction pool " + Arrays.toString(Arrays.copyOf(poolScore, pooled));
  }
}
