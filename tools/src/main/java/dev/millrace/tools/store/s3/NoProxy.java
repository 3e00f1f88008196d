package dev.millrace.tools.store.s3;

import java.math.BigInteger;
import java.net.InetAddress;
import java.util.stream.Stream;

/**
 * Decides which hosts are reached without a proxy: loopback addresses, and the hosts in {@code
 * NO_PROXY}. That variable is interpreted as curl interprets it.
 */
final class NoProxy {
  private NoProxy() {}

  /** Whether a list of names, domains, addresses and CIDR ranges covers the host of a URL. */
  static boolean covers(String list, String host) {
    return host.matches("localhost|127\\.[\\d.]+|\\[::1]")
        || Stream.of(list.split("[, ]+")).anyMatch(entry -> matches(entry, host));
  }

  private static boolean matches(String entry, String host) {
    return entry.equals("*")
        || ("." + host).endsWith("." + entry.replaceFirst("^\\*?\\.", ""))
        || isInRange(entry, host);
  }

  /**
   * Whether the host is an IP address within the CIDR range of a {@code NO_PROXY} entry. As in
   * curl, host names are not resolved.
   */
  private static boolean isInRange(String entry, String host) {
    String[] parts = entry.split("/", 2);
    try {
      byte[] network = InetAddress.ofLiteral(parts[0]).getAddress();
      byte[] address = InetAddress.ofLiteral(host).getAddress();
      int freeBits =
          parts.length == 1 ? 0 : network.length * Byte.SIZE - Integer.parseUnsignedInt(parts[1]);
      return network.length == address.length
          && freeBits >= 0
          && new BigInteger(1, network).xor(new BigInteger(1, address)).bitLength() <= freeBits;
    } catch (IllegalArgumentException noAddress) {
      return false;
    }
  }
}
