package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.ReplicaOf;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the IP addresses of voters on old releases, which have no password on the Raft port.
 * During a rolling upgrade, their unauthenticated calls must be accepted. This adds no exposure,
 * because anyone who can reach an old voter's Raft port can already change the Raft state.
 *
 * <p>Threads: one thread calls {@link #refresh}; any thread may call {@link #isAt}.
 */
final class EarlierVoters {
  private static final Logger LOG = LoggerFactory.getLogger(EarlierVoters.class);

  private final List<ReplicaOf> others;
  private final Predicate<ReplicaOf> isEarlier;
  private final OwnAddress.Resolver resolver;

  private volatile Set<InetAddress> addresses = Set.of();
  private volatile boolean refreshRequested;

  /**
   * Starts with no known addresses.
   *
   * @param isEarlier asks a voter whether it runs an old release; may block
   */
  EarlierVoters(
      List<ReplicaOf> others, Predicate<ReplicaOf> isEarlier, OwnAddress.Resolver resolver) {
    this.others = others;
    this.isEarlier = isEarlier;
    this.resolver = resolver;
  }

  /**
   * Whether a voter of an earlier release is known at this address. Also makes the next {@link
   * #refresh} query the voters again.
   */
  boolean isAt(InetAddress address) {
    refreshRequested = true;
    return addresses.contains(address);
  }

  /**
   * Checks again which voters run an old release. The check runs only if such a voter is known, or
   * if an unauthenticated call has arrived.
   */
  void refresh() {
    if (!refreshRequested && addresses.isEmpty()) {
      return;
    }
    refreshRequested = false;
    Set<InetAddress> found = new HashSet<>();
    for (ReplicaOf other : others) {
      try {
        if (isEarlier.test(other)) {
          found.add(resolver.resolve(other.host()));
        }
      } catch (UnknownHostException stopped) {
        // The voter has stopped, and its DNS name is gone.
      }
    }
    if (!addresses.containsAll(found)) {
      LOG.warn(
          "The Raft port accepts calls without the password from {} until the voters there are upgraded",
          found);
    }
    addresses = Set.copyOf(found);
  }
}
