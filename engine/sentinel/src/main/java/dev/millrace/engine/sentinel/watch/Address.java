package dev.millrace.engine.sentinel.watch;

/**
 * The address of an instance.
 *
 * @param host the host name or IP address as given
 * @param ip the resolved address; empty while unknown
 * @param port 0 if the instance has no usable address
 */
record Address(String host, String ip, int port) {
  /** The maximum length of a host name. */
  static final int MAX_HOST = 255;

  static final int MAX_PORT = 65_535;

  /**
   * Whether both addresses have the same port, and either the same host name or the same IP
   * address.
   */
  boolean isSameAs(Address other) {
    return isWrittenAs(other) || port == other.port && !ip.isEmpty() && ip.equals(other.ip);
  }

  /** Whether both have the same host and port, whatever the hosts resolve to. */
  boolean isWrittenAs(Address other) {
    return port == other.port && host.equalsIgnoreCase(other.host);
  }
}
