package dev.millrace.engine.admin.clients;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Subscriptions;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.net.RequestBatch;
import dev.millrace.engine.tracking.Tracking;
import dev.millrace.engine.tracking.TrackingState;

/**
 * Per-client memory usage, as shown in CLIENT LIST and counted by {@code maxmemory-clients}.
 *
 * <p>Arguments are not copied out of the query buffer, so {@code argv-mem} counts only the index
 * that records their positions. Default-size buffers are shared by all clients, so only the bytes
 * in use are counted. A buffer that has grown for one client is counted in full.
 *
 * <p>Executor thread only.
 */
public final class ClientMemory {
  /** Approximate Java heap size of a connection's client, channel and pipeline objects. */
  static final long OBJECT_BYTES = 4096;

  private ClientMemory() {}

  /** Bytes received but not yet executed, including the current command. */
  public static long queryBytes(Client client) {
    Connection connection = client.connection();
    RequestBatch batch = client.batch();
    return (connection == null ? 0 : connection.inputBytes())
        + (batch == null ? 0 : batch.filled());
  }

  /** Free space in the buffers that hold the {@link #queryBytes}. */
  static long queryFreeBytes(Client client) {
    Connection connection = client.connection();
    RequestBatch batch = client.batch();
    return (connection == null ? 0 : connection.inputFreeBytes())
        + (batch == null ? 0 : batch.capacity() - batch.filled());
  }

  /** The memory used to index the argument positions in the client's current request batch. */
  static long argumentBytes(Client client) {
    RequestBatch batch = client.batch();
    return batch == null ? 0 : batch.indexBytes();
  }

  /** Memory used by queued MULTI commands and watched keys. */
  static long transactionBytes(Client client) {
    return client.transaction().memoryBytes() + client.watcher().memoryBytes();
  }

  public static long totalBytes(Client client) {
    return stateBytes(client) + requestBytes(client) + outputBytes(client);
  }

  /** Memory used by unsent output, without the values that it shares with others. */
  public static long outputBytes(Client client) {
    long shared = client.reply().borrowed().sharedBytes();
    return Math.max(0, client.waitingBytes() - shared);
  }

  /** Memory used by the client's requests, including those already passed to the executor. */
  public static long requestBytes(Client client) {
    Connection connection = client.connection();
    RequestBatch batch = client.batch();
    return (connection == null ? 0 : connection.inputMemoryBytes())
        + (batch == null ? 0 : batch.heldBytes());
  }

  /** Memory used by the client, excluding requests and replies. */
  public static long stateBytes(Client client) {
    Subscriptions subscriptions = client.subscriptions();
    TrackingState tracking = Tracking.of(client);
    return OBJECT_BYTES
        + client.name().length()
        + transactionBytes(client)
        + (subscriptions == null ? 0 : subscriptions.memoryBytes())
        + (tracking == null ? 0 : tracking.memoryBytes());
  }
}
