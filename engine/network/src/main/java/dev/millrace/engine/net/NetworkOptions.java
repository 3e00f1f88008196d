package dev.millrace.engine.net;

import dev.millrace.engine.net.transport.TransportChoice;
import java.util.List;

/**
 * Startup options of the network.
 *
 * @param addresses the bind list, possibly empty: host names, addresses, or the wildcards {@code *}
 *     and {@code ::*}. As in Redis's {@code bind}, an entry with a leading minus is skipped if
 *     unavailable
 * @param port TCP port; 0 picks a free one
 * @param ioThreads event loops, at least 1
 * @param keepAliveSeconds idle time before TCP keepalive probes ({@code tcp-keepalive}); 0 disables
 *     them
 * @param acceptBacklog the listen backlog
 * @param transport the I/O mechanism
 */
public record NetworkOptions(
    List<String> addresses,
    int port,
    int ioThreads,
    int keepAliveSeconds,
    int acceptBacklog,
    TransportChoice transport) {
  public NetworkOptions {
    addresses = List.copyOf(addresses);
    if (ioThreads < 1 || port < 0 || port > 65535) {
      throw new IllegalArgumentException("port " + port + ", " + ioThreads + " threads");
    }
  }

  /** Redis's defaults on the given addresses and port. */
  public static NetworkOptions on(List<String> addresses, int port, int ioThreads) {
    return new NetworkOptions(addresses, port, ioThreads, 300, 511, TransportChoice.AUTO);
  }

  /** Returns a copy with a different transport. */
  public NetworkOptions with(TransportChoice other) {
    return new NetworkOptions(addresses, port, ioThreads, keepAliveSeconds, acceptBacklog, other);
  }
}
