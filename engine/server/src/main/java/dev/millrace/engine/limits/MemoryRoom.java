package dev.millrace.engine.limits;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Loading;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Computes the keyspace's share of {@code maxmemory}, which also covers the backlog, scripts, and
 * client memory outside the {@link BufferBudget}.
 *
 * <p>Owned by: executor thread.
 */
final class MemoryRoom {
  private final Config config;
  private final ClientEviction clients;
  private final LongSupplier otherBytes;
  private final BooleanSupplier isReplica;
  private final Loading loading;

  /**
   * Creates the calculator.
   *
   * @param otherBytes the server's own overhead that counts toward the limit
   */
  MemoryRoom(
      Config config,
      ClientEviction clients,
      LongSupplier otherBytes,
      BooleanSupplier isReplica,
      Loading loading) {
    this.config = config;
    this.clients = clients;
    this.otherBytes = otherBytes;
    this.isReplica = isReplica;
    this.loading = loading;
  }

  /** The keyspace's limit, based on the last count of client memory. */
  long bytes() {
    // Fast path: this runs before each command, and usually there is no limit.
    return config.memory.maxmemory.value() == 0 ? Long.MAX_VALUE : beside(clients.countedBytes());
  }

  /**
   * The keyspace's limit after recounting clients, excluding the current batch of {@code running}.
   */
  long bytesWhile(@Nullable Client running) {
    return beside(clients.countAgain(running));
  }

  /** The limit that would apply to this replica after a promotion. */
  long bytesAsMaster() {
    return within(config.memory.maxmemory.value(), clients.countedBytes());
  }

  private long beside(long clientBytes) {
    return within(limitBytes(), clientBytes);
  }

  private long within(long limit, long clientBytes) {
    return limit == 0 ? Long.MAX_VALUE : Math.max(0, limit - clientBytes - otherBytes.getAsLong());
  }

  /** By default a replica ignores {@code maxmemory} and leaves eviction to its master. */
  private long limitBytes() {
    boolean ignored = isReplica.getAsBoolean() && config.replication.replicaIgnoreMaxmemory.value();
    return ignored || loading.isBlocking() ? 0 : config.memory.maxmemory.value();
  }
}
