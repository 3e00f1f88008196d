package dev.millrace.engine.sentinel.watch;

import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Host name handling: whether names are resolved, and whether names or IPs are announced. */
final class Names {
  private static final int MAX_PENDING = 1_000;

  /** The directive resolve-hostnames. */
  boolean areResolved;

  /** The directive announce-hostnames. */
  boolean areAnnounced;

  private final World world;
  private int pending;

  Names(World world) {
    this.world = world;
  }

  /** The cached address of a host; null for a host name if resolve-hostnames is off. */
  @Nullable Address find(String host, int port) {
    String ip = ip(host);
    return ip.isEmpty() && !areResolved ? null : new Address(host, ip, port);
  }

  private String ip(String host) {
    String literal = IpText.of(host);
    return literal.isEmpty() && areResolved ? IpText.of(world.addressOf(host)) : literal;
  }

  /** Whether a reported host and port refer to this address. */
  boolean isAt(Address address, String host, int port) {
    Address other = find(host, port);
    return other != null && other.isSameAs(address);
  }

  /** The host name or IP address to announce. */
  String announced(Address address) {
    return areAnnounced || address.ip().isEmpty() ? address.host() : address.ip();
  }

  /** The host to save. Once resolve-hostnames has been turned off, a start would refuse a name. */
  String saved(Address address) {
    boolean isAccepted = areResolved || !IpText.of(address.host()).isEmpty();
    return isAccepted || address.ip().isEmpty() ? address.host() : address.ip();
  }

  /** The name of an instance; a replica is named by its address. */
  String of(Instance instance) {
    return switch (instance) {
      case Master master -> master.name();
      case Peer peer -> peer.runId;
      case Replica replica -> {
        String host = announced(replica.address);
        String port = ":" + replica.address.port();
        yield host.contains(":") ? "[" + host + "]" + port : host + port;
      }
    };
  }

  /** Resolves a host again in case it has moved. Keeps the old address if the lookup fails. */
  void resolveAgain(Address address, Consumer<Address> then) {
    if (!areResolved || !IpText.of(address.host()).isEmpty() || pending == MAX_PENDING) {
      then.accept(address);
      return;
    }
    lookUp(
        address.host(),
        ip -> {
          String found = ip.isEmpty() ? address.ip() : ip;
          then.accept(new Address(address.host(), found, address.port()));
        });
  }

  /** Runs {@code then} once the lookups of these hosts have succeeded or failed. */
  void whenResolved(Collection<String> hosts, Runnable then) {
    List<String> unknown =
        areResolved
            ? hosts.stream().distinct().filter(host -> ip(host).isEmpty()).toList()
            : List.of();
    if (unknown.isEmpty() || pending + unknown.size() > MAX_PENDING) {
      then.run();
      return;
    }
    int[] left = {unknown.size()};
    for (String host : unknown) {
      lookUp(
          host,
          found -> {
            if (--left[0] == 0) {
              then.run();
            }
          });
    }
  }

  private void lookUp(String host, Consumer<String> then) {
    pending++;
    world.lookUp(
        host,
        ip -> {
          pending--;
          then.accept(IpText.of(ip));
        });
  }
}
