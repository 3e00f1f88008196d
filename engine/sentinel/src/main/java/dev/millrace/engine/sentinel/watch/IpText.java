package dev.millrace.engine.sentinel.watch;

import java.net.Inet6Address;
import java.net.InetAddress;

/** Normalizes IP addresses to the text form that Redis uses. */
final class IpText {
  private static final int GROUPS = 8;

  private IpText() {}

  /** Normalizes an IP literal; returns an empty string for a host name. */
  static String of(String text) {
    InetAddress address;
    try {
      address = InetAddress.ofLiteral(text);
    } catch (IllegalArgumentException name) {
      return "";
    }
    return address instanceof Inet6Address six ? shortened(six.getAddress()) : plain(address);
  }

  private static String plain(InetAddress address) {
    return String.valueOf(address.getHostAddress());
  }

  /** Formats an IPv6 address, compressing the longest run of zeros (the first on a tie). */
  private static String shortened(byte[] bytes) {
    int[] groups = new int[GROUPS];
    for (int i = 0; i < GROUPS; i++) {
      groups[i] = (bytes[2 * i] & 0xff) << 8 | bytes[2 * i + 1] & 0xff;
    }
    int from = 0;
    int longest = 1;
    for (int i = 0; i < GROUPS; i++) {
      int end = i;
      while (end < GROUPS && groups[end] == 0) {
        end++;
      }
      if (end - i > longest) {
        from = i;
        longest = end - i;
      }
    }
    if (longest == 1) {
      return joined(groups, 0, GROUPS);
    }
    return joined(groups, 0, from) + "::" + joined(groups, from + longest, GROUPS);
  }

  private static String joined(int[] groups, int from, int to) {
    StringBuilder text = new StringBuilder();
    for (int i = from; i < to; i++) {
      text.append(i == from ? "" : ":").append(Integer.toHexString(groups[i]));
    }
    return text.toString();
  }
}
