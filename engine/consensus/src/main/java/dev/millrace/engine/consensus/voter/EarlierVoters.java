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
 * The machines of voters that run a release without a password on the Raft port. A rolling upgrade
 * needs their calls, which carry none. Accepting them opens nothing that is not open already:
 * whatever reaches such a voter's own Raft port can change the voters' state.
 *
 * <p>Threads: one calls {@link #refresh}; {@link #isAt} is for any.
 */
final class EarlierVoters {
  private static final Logger LOG = LoggerFactory.getLogger(EarlierVoters.class);

  private final List<ReplicaOf> others;
  private final Predicate<ReplicaOf> isEarlier;
  private final OwnAddress.Resolver resolver;

  private volatile Set<InetAddress> addresses = Set.of();
  private volatile boolean wasAsked;

  /** Watches these voters; {@code isEarlier} asks one of them, and may wait. */
  EarlierVoters(
      List<ReplicaOf> others, Predicate<ReplicaOf> isEarlier, OwnAddress.Resolver resolver) {
    this.others = others;
    this.isEarlier = isEarlier;
    this.resolver = resolver;
  }

  /** Whether a voter of an earlier release is known at this address. Also triggers a refresh. */
  boolean isAt(InetAddress address) {
    wasAsked = true;
    return addresses.contains(address);
  }

  /** Asks the other voters, as long as calls without a password arrive or are accepted. */
  void refresh() {
    if (!wasAsked && addresses.isEmpty()) {
      return;
    }
    wasAsked = false;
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
