package dev.millrace.engine.admin.migrate;

import dev.millrace.engine.client.BlockingClient;
import dev.millrace.engine.client.Endpoint;
import dev.millrace.engine.client.ReplyLimits;
import dev.millrace.engine.client.Transport;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.net.SocketLayer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Caches up to {@value #CACHED_MAX} MIGRATE connections between calls.
 *
 * <p>Owned by: the thread that does MIGRATE's network I/O.
 */
public final class MigrateConnections {
  private static final int CACHED_MAX = 64;
  private static final int BUFFER_BYTES = 64 * 1024;

  /**
   * The cache key of a connection. It includes the credentials, so that a MIGRATE never reuses a
   * connection authenticated as someone else.
   */
  record Target(
      String host, String port, int timeoutMillis, List<String> credentials, long database) {}

  private final Machine machine;
  private final SocketLayer layer;
  private final AtomicInteger open;
  private final SequencedMap<Target, MigrateConnection> cached = new LinkedHashMap<>();

  /**
   * Creates an empty connection cache.
   *
   * @param layer TLS or plain TCP
   * @param open a counter that this class keeps equal to the number of open connections
   */
  public MigrateConnections(Machine machine, SocketLayer layer, AtomicInteger open) {
    this.machine = machine;
    this.layer = layer;
    this.open = open;
  }

  /** Removes and returns the cached connection to a target; null if there is none. */
  @Nullable MigrateConnection reuse(Target target) {
    MigrateConnection connection = cached.remove(target);
    return connection != null && connection.resume() ? connection : null;
  }

  /** Closes the cached connections to a target's address, whatever their other settings. */
  void closeAllTo(Target target) {
    for (Target other : List.copyOf(cached.keySet())) {
      MigrateConnection connection =
          other.host().equals(target.host()) && other.port().equals(target.port())
              ? reuse(other)
              : null;
      if (connection != null) {
        connection.close();
      }
    }
  }

  MigrateConnection connect(Target target) throws IOException {
    int timeout = target.timeoutMillis();
    InetSocketAddress address =
        new InetSocketAddress(target.host(), Integer.parseInt(target.port()));
    BlockingClient client =
        BlockingClient.connect(
            new Endpoint(address, timeout),
            Transport.over(layer, BUFFER_BYTES).withReadTimeout(timeout).on(machine),
            "the target instance",
            ReplyLimits.SMALL);
    open.incrementAndGet();
    return MigrateConnection.watched(machine.environment(), client, timeout, open::decrementAndGet);
  }

  /** Caches a connection, which must have no outstanding replies. */
  void cache(Target target, MigrateConnection connection) {
    connection.idle();
    cached.put(target, connection);
    if (cached.size() > CACHED_MAX) {
      cached.pollFirstEntry().getValue().close();
    }
  }
}
