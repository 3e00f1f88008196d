package dev.millrace.engine.cluster;

import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.net.Connection;

/** The node addresses reported to clients ({@code cluster-preferred-endpoint-type}). */
record Endpoints(Config config) {
  /** The {@code host:port} for redirecting a client. */
  String of(Node node, Client client) {
    return host(node, client) + ":" + port(node, client);
  }

  /**
   * The node's host as reported to a client. "?" means an unknown host name, and an empty string
   * means the host that the client connected to.
   */
  String host(Node node, Client client) {
    return switch (config.cluster.preferredEndpointType.value()) {
      case IP -> ip(node, client);
      case HOSTNAME -> node.hostname().isEmpty() ? "?" : node.hostname();
      case UNKNOWN_ENDPOINT -> "";
    };
  }

  /** The address that a node announces for this client's address family. */
  String ip(Node node, Client client) {
    Connection connection = client.connection();
    boolean isIpv6 = connection != null && connection.remoteAddress().startsWith("[");
    String announced = isIpv6 ? node.profile().clientIpv6() : node.profile().clientIpv4();
    return announced.isEmpty() ? node.address().ip() : announced;
  }

  /** The node's {@code ip:port}, as shown by CLUSTER NODES. */
  String ipAndPort(Node node, Client client) {
    return ip(node, client) + ":" + port(node, client);
  }

  int port(Node node, Client client) {
    boolean tls = usesTls(client);
    int port = port(node, tls);
    return port != 0 ? port : port(node, !tls);
  }

  /** The TLS or the plain port that a node announces to clients; 0 if it has none. */
  int port(Node node, boolean tls) {
    int announced = tls ? node.profile().clientTlsPort() : node.profile().clientPort();
    if (announced != 0) {
      return announced;
    }
    return tls == config.tls.cluster.value() ? node.address().port() : node.address().otherPort();
  }

  /** Whether the client connected to the TLS port. */
  boolean usesTls(Client client) {
    Connection connection = client.connection();
    long port = config.tls.port.value();
    return port != 0 && connection != null && connection.localAddress().endsWith(":" + port);
  }
}
