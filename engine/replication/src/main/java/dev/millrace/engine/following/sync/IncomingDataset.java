package dev.millrace.engine.following.sync;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.KeyspaceClock;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.value.ValueTypes;
import java.util.function.LongSupplier;

/**
 * A second dataset with its own allocator, loaded off the executor thread. It is either swapped in
 * atomically ({@link Keyspace#exchange}) or discarded, so clients never see it half loaded.
 *
 * <p>Owned by: the master link thread, and by the executor during the swap.
 */
public final class IncomingDataset implements AutoCloseable {

  final SlabAllocator memory;
  public final Keyspace keyspace;
  private final ValueTypes types;

  /**
   * Creates an empty dataset.
   *
   * @param policy the live dataset's eviction policy, which determines how key accesses are tracked
   */
  public IncomingDataset(Environment environment, Config config, EvictionPolicy policy) {
    this(environment, config, policy, environment::currentTimeMillis);
  }

  /** Creates an empty dataset whose keys get their access time from {@code clockMillis}. */
  IncomingDataset(
      Environment environment, Config config, EvictionPolicy policy, LongSupplier clockMillis) {
    memory = new SlabAllocator(environment);
    keyspace =
        Dataset.newKeyspace(
            environment, config, memory, KeyspaceClock.of(clockMillis, environment::nanoTime));
    types = new ValueTypes(memory, config.encodings, keyspace);
    keyspace.evictionPolicy(policy);
    // Keys expire only when the master sends a DEL.
    keyspace.expiryMode(ExpiryMode.IGNORE);
  }

  /** Lets the executor thread take over this dataset's allocator. */
  public void handOver() {
    memory.handOver();
  }

  /**
   * Frees the keys that this object holds. Before a swap, those are the keys loaded so far. After a
   * swap, they are the server's old dataset.
   */
  @Override
  public void close() {
    memory.abandon();
    types.close();
  }
}
