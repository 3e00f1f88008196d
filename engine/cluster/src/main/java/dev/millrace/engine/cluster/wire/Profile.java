package dev.millrace.engine.cluster.wire;

/**
 * The names and client addresses that a node announces. Empty strings and ports of 0 are omitted.
 *
 * @param humanName the node name shown in server logs
 */
public record Profile(
    String hostname,
    String humanName,
    String clientIpv4,
    String clientIpv6,
    int clientPort,
    int clientTlsPort) {
  /** The profile of a node that announces no names or client addresses. */
  public static final Profile NONE = of("", "");

  /** Creates a profile with names but no client addresses. */
  public static Profile of(String hostname, String humanName) {
    return new Profile(hostname, humanName, "", "", 0, 0);
  }
}
