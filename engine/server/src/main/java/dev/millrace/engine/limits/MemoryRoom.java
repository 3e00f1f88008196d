package dev.millrace.engine.limits;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Loading;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What {@code maxmemory} leaves to the keyspace, because it also covers the backlog, scripts, and
 * clients apart from their {@link BufferBudget}.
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
   * The room beside these.
   *
   * @param otherBytes what the server itself takes of the limit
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

  /** By what clients took when they were counted last. */
  long bytes() {
    // Asked before each command, and mostly there is no limit.
    return config.memory.maxmemory.value() == 0 ? Long.MAX_VALUE : beside(clients.countedBytes());
  }

  /** By what they take now, but for what {@code running} has sent and is being carried out. */
  long bytesWhile(@Nullable Client running) {
    return beside(clients.countAgain(running));
  }

  /** What a replica would have after its promotion. */
  long bytesAsMaster() {
    return within(config.memory.maxmemory.value(), clients.countedBytes());
  }

  private long beside(long clientBytes) {
    return within(limitBytes(), clientBytes);
  }

  private long within(long limit, long clientBytes) {
    return limit == 0 ? Long.MAX_VALUE : Math.max(0, limit - clientBytes - otherBytes.getAsLong());
  }

  /** A replica's memory is its master's business, as a rule. */
  private long limitBytes() {
    boolean ignored = isReplica.getAsBoolean() && config.replication.replicaIgnoreMaxmemory.value();
    return ignored || loading.isBlocking() ? 0 : config.memory.maxmemory.value();
  }
}
