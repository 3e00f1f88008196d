package dev.millrace.engine.cluster.wire;

/**
 * A node's network address.
 *
 * @param ip the IP address; empty if it is unknown, or if receivers should use the packet's source
 *     address
 * @param port the main client port: the TLS port if the cluster bus uses TLS, otherwise the
 *     plaintext port
 * @param otherPort the client port of the other kind; 0 if there is none
 * @param busPort the cluster bus port
 */
public record Address(String ip, int port, int otherPort, int busPort) {
  /** The default offset of the bus port from the client port. */
  public static final int BUS_PORT_OFFSET = 10_000;

  /** The highest valid port number. */
  public static final int PORT_MAX = 65_535;

  public static final Address UNKNOWN = new Address("", 0, 0, 0);

  /** Returns a copy with a different IP address. */
  public Address withIp(String otherIp) {
    return new Address(otherIp, port, otherPort, busPort);
  }

  /** The port for a TLS or a plaintext client. */
  public int portFor(boolean tls, boolean busUsesTls) {
    return tls == busUsesTls || otherPort == 0 ? port : otherPort;
  }
}
