package dev.millrace.engine.client;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;

/**
 * Where to connect to.
 *
 * @param sourceAddress the local address to connect from; empty for any
 * @param connectMillis how long connecting may take; 0 for no limit
 */
public record Endpoint(InetSocketAddress address, String sourceAddress, int connectMillis) {
  /** Creates an endpoint without a fixed source address. */
  public Endpoint(InetSocketAddress address, int connectMillis) {
    this(address, "", connectMillis);
  }

  void connect(Socket socket) throws IOException {
    if (!sourceAddress.isEmpty()) {
      socket.bind(new InetSocketAddress(sourceAddress, 0));
    }
    // Resolve the host name now if necessary. The executor leaves names unresolved, because it must
    // not wait for DNS.
    socket.connect(
        address.isUnresolved()
            ? new InetSocketAddress(address.getHostString(), address.getPort())
            : address,
        connectMillis);
  }
}
