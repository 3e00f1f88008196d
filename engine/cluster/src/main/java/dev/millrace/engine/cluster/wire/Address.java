package dev.millrace.engine.cluster.wire;

/**
 * Where a node is reached.
 *
 * @param ip empty when it is not known, or is where the packet came from
 * @param port for clients; that for TLS where the bus speaks TLS
 * @param otherPort for clients of the other kind: plain beside a TLS bus, TLS beside a plain bus; 0
 *     if there is none
 * @param busPort for other nodes
 */
public record Address(String ip, int port, int otherPort, int busPort) {
  /** The port for other nodes is so much above the one for clients where nobody says otherwise. */
  public static final int BUS_PORT_ABOVE = 10_000;

  /** The greatest port there is. */
  public static final int PORT_MOST = 65_535;

  /** None. */
  public static final Address UNKNOWN = new Address("", 0, 0, 0);

  /** The same ports elsewhere. */
  public Address at(String otherIp) {
    return new Address(otherIp, port, otherPort, busPort);
  }

  /** The port for a client that speaks TLS or does not. */
  public int portFor(boolean tls, boolean busUsesTls) {
    return tls == busUsesTls || otherPort == 0 ? port : otherPort;
  }
}
