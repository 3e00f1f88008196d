package dev.millrace.engine.cluster.wire;

/**
 * A node's network address.
 *
 * @param ip empty if unknown, or if the packet's source address applies
 * @param port the client port; the TLS port if the bus uses TLS
 * @param otherPort the second client port: plain with a TLS bus, TLS with a plain bus; 0 if there
 *     is none
 * @param busPort the cluster bus port
 */
public record Address(String ip, int port, int otherPort, int busPort) {
  /** The default offset of the bus port from the client port. */
  public static final int BUS_PORT_ABOVE = 10_000;

  /** The highest valid port number. */
  public static final int PORT_MOST = 65_535;

  public static final Address UNKNOWN = new Address("", 0, 0, 0);

  /** Returns a copy with a different IP address. */
  public Address at(String otherIp) {
    return new Address(otherIp, port, otherPort, busPort);
  }

  /** The port for a TLS or a plaintext client. */
  public int portFor(boolean tls, boolean busUsesTls) {
    return tls == busUsesTls || otherPort == 0 ? port : otherPort;
  }
}
