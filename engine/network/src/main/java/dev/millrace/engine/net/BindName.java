package dev.millrace.engine.net;

import dev.millrace.engine.net.transport.ServerChannels;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.ServerSocketChannel;
import java.util.List;

/**
 * One address in the {@code bind} directive. {@code *} means all IPv4 addresses. {@code ::} means
 * all IPv6 addresses.
 *
 * @param text the address as written; a leading hyphen marks it as optional
 * @param all all addresses in the directive
 */
public record BindName(String text, List<String> all) {
  /**
   * Returns one address for each listening socket to open. If both the IPv4 and the IPv6 wildcard
   * are listed, they share one socket.
   */
  public static List<BindName> of(List<String> names) {
    List<BindName> all = entries(names);
    List<BindName> wildcards = all.stream().filter(BindName::isWildcard).limit(1).toList();
    return all.stream()
        .filter(name -> !name.isWildcard() || wildcards.contains(name))
        .distinct()
        .toList();
  }

  private static List<BindName> entries(List<String> names) {
    return names.stream().map(text -> new BindName(text, names)).toList();
  }

  private String bare() {
    return text.startsWith("-") ? text.substring(1) : text;
  }

  private boolean isWildcard() {
    return isIpv4Wildcard() || isIpv6Wildcard();
  }

  private boolean isIpv4Wildcard() {
    return bare().equals("*") || bare().equals("0.0.0.0");
  }

  private boolean isIpv6Wildcard() {
    return bare().equals("::*") || bare().matches("0*:[0:]*:0*");
  }

  /** Whether this is the IPv6 wildcard, and does not share its socket with the IPv4 wildcard. */
  public boolean isIpv6Only() {
    return isIpv6Wildcard() && entries(all).stream().noneMatch(BindName::isIpv4Wildcard);
  }

  /** The address to bind. */
  InetSocketAddress at(int port) throws UnknownHostException {
    if (!isWildcard()) {
      return new InetSocketAddress(InetAddress.getByName(bare()), port);
    }
    boolean ipv6 = entries(all).stream().anyMatch(BindName::isIpv6Wildcard);
    return new InetSocketAddress(InetAddress.ofLiteral(ipv6 ? "::" : "0.0.0.0"), port);
  }

  /** Listens with a blocking channel. */
  public ServerSocketChannel listen(int port) throws IOException {
    return ServerChannels.bind(at(port), isIpv6Only(), 0);
  }

  /**
   * Whether the server may ignore a failure to listen on this address. Only an optional address may
   * be skipped, and only in two cases: this host does not have the address, or an earlier {@code
   * bind} entry already covers it.
   *
   * <p>The failure is never ignored if another server holds the port. Clients would then reach
   * different servers, depending on the address they use.
   */
  public boolean maySkip() {
    if (!text.startsWith("-")) {
      return false;
    }
    try (ServerSocketChannel _ = listen(0)) {
      InetAddress address = at(0).getAddress();
      return of(all).stream()
          .takeWhile(name -> !name.equals(this))
          .anyMatch(earlier -> earlier.overlaps(address));
    } catch (IOException missing) {
      return true;
    }
  }

  private boolean overlaps(InetAddress other) {
    try {
      InetAddress own = at(0).getAddress();
      return own.equals(other) || covers(own, other) || covers(other, own);
    } catch (UnknownHostException e) {
      return false;
    }
  }

  private boolean covers(InetAddress wildcard, InetAddress address) {
    if (!wildcard.isAnyLocalAddress()) {
      return false;
    }
    return address instanceof Inet4Address
        ? entries(all).stream().noneMatch(BindName::isIpv6Only)
        : !(wildcard instanceof Inet4Address);
  }
}
