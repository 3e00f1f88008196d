package dev.millrace.engine.net;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;

/**
 * A name of {@code bind}: an address of this machine, or {@code *} for all. One that begins with a
 * hyphen may be missing here.
 *
 * @param text as it is written
 */
public record BindName(String text) {
  /** Those to be listened on: once on all addresses is enough. */
  public static List<BindName> of(List<String> names) {
    List<BindName> all = new ArrayList<>();
    boolean everywhere = false;
    for (String text : names) {
      BindName name = new BindName(text);
      if (!(name.isWildcard() && everywhere)) {
        all.add(name);
      }
      everywhere |= name.isWildcard();
    }
    return all;
  }

  /** Whether it may be missing here. */
  public boolean isOptional() {
    return text.startsWith("-");
  }

  private String bare() {
    return isOptional() ? text.substring(1) : text;
  }

  private boolean isWildcard() {
    return isIpv6Wildcard() || bare().equals("*") || bare().equals("0.0.0.0");
  }

  private boolean isIpv6Wildcard() {
    return bare().equals("::*") || bare().equals("::");
  }

  /**
   * As {@link #at(int)}, but a wildcard includes IPv6 only if one of the names asks for that: it is
   * then {@code ::}, which stands for both versions, and otherwise {@code 0.0.0.0}.
   */
  InetSocketAddress at(int port, List<String> names) throws UnknownHostException {
    if (!isWildcard()) {
      return at(port);
    }
    boolean ipv6 = names.stream().map(BindName::new).anyMatch(BindName::isIpv6Wildcard);
    return new InetSocketAddress(InetAddress.ofLiteral(ipv6 ? "::" : "0.0.0.0"), port);
  }

  /** Where it is, with a port. */
  public InetSocketAddress at(int port) throws UnknownHostException {
    return isWildcard()
        ? new InetSocketAddress(port)
        : new InetSocketAddress(InetAddress.getByName(bare()), port);
  }
}
