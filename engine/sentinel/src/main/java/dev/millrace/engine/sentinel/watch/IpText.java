package dev.millrace.engine.sentinel.watch;

import io.netty.util.NetUtil;
import java.net.InetAddress;

/** Normalizes IP addresses to the text form that Redis uses. */
final class IpText {

  private IpText() {}

  /** Normalizes an IP literal; returns an empty string for a host name. */
  static String of(String text) {
    try {
      return NetUtil.toAddressString(InetAddress.ofLiteral(text));
    } catch (IllegalArgumentException name) {
      return "";
    }
  }
}
