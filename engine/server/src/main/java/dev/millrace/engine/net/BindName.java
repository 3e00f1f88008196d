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
 * An entry of {@code bind} that gets a listening socket. {@code *} is all of IPv4. {@code ::} is
 * all of IPv6, and also all of IPv4 unless the list names single IPv4 addresses.
 *
 * @param text as it is written; with a leading hyphen if the address may be missing here
 * @param all the whole list
 */
public record BindName(String text, List<String> all) {
  /** The entries to listen on. Both wildcards share one socket. */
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

  /** As in Redis, a host name counts as IPv4. */
  private boolean listsIpv4() {
    return all.stream().anyMatch(name -> !name.contains(":"));
  }

  /** Whether this is the IPv6 wildcard in a list that also has specific IPv4 addresses. */
  public boolean isIpv6Only() {
    return isIpv6Wildcard()
        && listsIpv4()
        && entries(all).stream().noneMatch(BindName::isIpv4Wildcard);
  }

  /** Whether it accepts IPv4 clients although the list does not ask for that, unlike in Redis. */
  boolean addsIpv4() {
    return isIpv6Wildcard() && !listsIpv4();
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
   * Whether the server may go on after it failed to listen here: the entry is optional, and this
   * host lacks the address or an earlier entry covers it. A port that another server holds is an
   * error, because clients would reach one server or the other depending on the address.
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
