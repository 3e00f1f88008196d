package dev.millrace.engine.cluster.wire;

/**
 * The names and client addresses that a node announces. An empty text or port 0 is not announced.
 *
 * @param humanName for server logs
 */
public record Profile(
    String hostname,
    String humanName,
    String clientIpv4,
    String clientIpv6,
    int clientPort,
    int clientTlsPort) {
  /** Nothing is announced. */
  public static final Profile NONE = of("", "");

  /** Names without client addresses. */
  public static Profile of(String hostname, String humanName) {
    return new Profile(hostname, humanName, "", "", 0, 0);
  }
}
