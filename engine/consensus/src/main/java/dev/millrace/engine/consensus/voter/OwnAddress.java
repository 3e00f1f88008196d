package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.HostNames;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.net.BindName;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Determines this voter's listen addresses and its own entry in {@code consensus-voters}. */
final class OwnAddress {
  private static final Logger LOG = LoggerFactory.getLogger(OwnAddress.class);

  /** Resolves a host name. */
  @FunctionalInterface
  interface Resolver {
    InetAddress resolve(String host) throws UnknownHostException;
  }

  /** The entries with a local address that is or is not in {@code bind}, and the unknown hosts. */
  private record Lookup(
      List<ReplicaOf> reachable, List<ReplicaOf> unbound, List<String> unresolved) {}

  private final Resolver resolver;
  private final boolean ipv6Only;
  private final List<InetAddress> bound = new ArrayList<>();

  /** Resolves the entries of {@code bind}; one that begins with {@code -} is optional. */
  OwnAddress(List<String> bind, Resolver resolver) throws IOException {
    this.resolver = resolver;
    this.ipv6Only = BindName.of(bind).stream().anyMatch(BindName::isIpv6Only);
    for (String entry : bind) {
      boolean isOptional = entry.startsWith("-");
      String host = isOptional ? entry.substring(1) : entry;
      try {
        InetAddress address = resolve(host);
        if (!bound.contains(address) && (!isOptional || isLocal(address))) {
          bound.add(address);
        }
      } catch (UnknownHostException e) {
        if (!isOptional) {
          throw new IOException("cannot resolve the bind address " + host, e);
        }
      }
    }
    if (bound.isEmpty()) {
      throw new IOException("a voter must listen on TCP: bind has no usable address");
    }
  }

  private InetAddress resolve(String host) throws UnknownHostException {
    return switch (host) {
      case "*" -> InetAddress.ofLiteral("0.0.0.0");
      case "::*" -> InetAddress.ofLiteral("::");
      default -> resolver.resolve(host);
    };
  }

  /**
   * Returns the listen addresses for the Raft port.
   *
   * <p>gRPC's wildcard socket always serves both IPv4 and IPv6. So if {@code bind} contains a
   * wildcard, a single wildcard address is enough. If {@code bind} asks for an IPv6-only {@code
   * ::}, the host's current IPv6 addresses are used instead.
   */
  List<InetAddress> listening() throws IOException {
    if (bound.stream().noneMatch(InetAddress::isAnyLocalAddress)) {
      return List.copyOf(bound);
    }
    if (!ipv6Only) {
      return List.of(InetAddress.ofLiteral("0.0.0.0"));
    }
    Stream<InetAddress> ipv6 =
        NetworkInterface.networkInterfaces()
            .flatMap(NetworkInterface::inetAddresses)
            .filter(each -> each instanceof Inet6Address && !each.isLinkLocalAddress());
    return Stream.concat(bound.stream().filter(each -> !each.isAnyLocalAddress()), ipv6)
        .distinct()
        .toList();
  }

  /**
   * Finds this voter's entry in the list by its port, its names and its local address, preferring
   * an address in {@code bind}.
   *
   * <p>Another voter's name can still resolve to an address that this machine has taken over. With
   * that entry, this voter would vote in the other's name. So DNS chooses only among the entries
   * that {@code names} allows, and only if just one of them leads here.
   */
  ReplicaOf findIn(List<ReplicaOf> voters, List<Integer> ports, OwnNames names) throws IOException {
    List<ReplicaOf> onOwnPort =
        voters.stream().filter(each -> ports.contains(each.port())).toList();
    List<ReplicaOf> ips =
        onOwnPort.stream().filter(each -> HostNames.isIpAddress(each.host())).toList();
    OwnNames.Named named = names.findIn(onOwnPort, !lookUp(ips).reachable.isEmpty());
    Lookup found = lookUp(named == null ? onOwnPort : named.entries());
    if (!found.reachable.isEmpty()) {
      return theOnly(found.reachable);
    }
    if (named != null) {
      requireNoOtherVoter(named, found, onOwnPort);
    } else if (found.unbound.isEmpty()) {
      throw new IOException(
          "consensus-voters does not include this server (port "
              + ports.getFirst()
              + "): add the address at which the other voters reach it"
              + (found.unresolved.isEmpty()
                  ? ""
                  : "; these names do not resolve: " + found.unresolved));
    }
    ReplicaOf self = theOnly(found.unbound);
    LOG.warn(
        "This voter is listed as {}, but bind does not include that address: other voters cannot"
            + " reach it. Add the address to bind.",
        self.text());
    return self;
  }

  /** Checks a name that leads to no address in {@code bind}. */
  private void requireNoOtherVoter(OwnNames.Named named, Lookup found, List<ReplicaOf> onOwnPort)
      throws IOException {
    if (found.unbound.isEmpty()) {
      throw named.refusal(
          "that name does not lead to this machine. Start it again once DNS has its current"
              + " address");
    }
    List<ReplicaOf> others = lookUp(onOwnPort).reachable;
    if (!others.isEmpty()) {
      throw named.refusal(
          "bind has the address of " + others.getFirst().text() + " instead. Correct bind or DNS");
    }
  }

  /** A name may not resolve because a stopped container has no DNS record. */
  private Lookup lookUp(List<ReplicaOf> voters) throws IOException {
    Lookup found = new Lookup(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    for (ReplicaOf voter : voters) {
      try {
        InetAddress address = resolver.resolve(voter.host());
        if (isLocal(address)) {
          (isBound(address) ? found.reachable : found.unbound).add(voter);
        }
      } catch (UnknownHostException e) {
        found.unresolved.add(voter.host());
      }
    }
    return found;
  }

  private static ReplicaOf theOnly(List<ReplicaOf> local) throws IOException {
    if (local.size() > 1) {
      throw new IOException(
          "several entries of consensus-voters lead to this server: "
              + local.stream().map(ReplicaOf::text).toList()
              + ". Set replica-announce-ip to this voter's host, or start it again once DNS has"
              + " the current addresses");
    }
    return local.getFirst();
  }

  private boolean isBound(InetAddress address) {
    boolean wildcardApplies = !ipv6Only || address instanceof Inet6Address;
    return bound.contains(address)
        || (wildcardApplies && bound.stream().anyMatch(InetAddress::isAnyLocalAddress));
  }

  private static boolean isLocal(InetAddress address) throws IOException {
    return address.isAnyLocalAddress()
        || address.isLoopbackAddress()
        || NetworkInterface.getByInetAddress(address) != null;
  }
}
