package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.consensus.voter.OwnAddress.Resolver;
import java.io.IOException;
import java.net.UnknownHostException;
import java.util.List;

/** Refuses voter membership changes that Raft would accept but that would break the quorum. */
final class MembershipRules {
  /** A membership change was refused, and retrying will not help. The message gives the reason. */
  static final class RefusedException extends IOException {
    private static final long serialVersionUID = 1;

    RefusedException(String reason) {
      super(reason);
    }
  }

  private MembershipRules() {}

  /** Refuses to add an existing voter under another host name, which would give it two votes. */
  static void requireNoAlias(ReplicaOf added, List<ReplicaOf> voters, Resolver resolver)
      throws RefusedException {
    for (ReplicaOf voter : voters) {
      if (!voter.equals(added)
          && voter.port() == added.port()
          && isSameHost(voter, added, resolver)) {
        throw new RefusedException(added.text() + " is another name of the voter " + voter.text());
      }
    }
  }

  private static boolean isSameHost(ReplicaOf one, ReplicaOf other, Resolver resolver) {
    try {
      return resolver.resolve(one.host()).equals(resolver.resolve(other.host()));
    } catch (UnknownHostException stopped) {
      return false;
    }
  }

  /** Refuses to remove a voter unless a majority of the remaining voters is reachable. */
  static void requireQuorumWithout(ReplicaOf removed, List<VoterReport> all)
      throws RefusedException {
    List<VoterReport> remaining =
        all.stream().filter(each -> !each.voter().equals(removed)).toList();
    List<String> down =
        remaining.stream()
            .filter(each -> !each.isReachable())
            .map(each -> each.voter().text())
            .toList();
    if (remaining.size() < all.size() && 2 * down.size() >= remaining.size()) {
      throw new RefusedException(
          "removing "
              + removed.text()
              + " would leave no quorum"
              + (down.isEmpty() ? "" : ": first start or remove " + String.join(", ", down)));
    }
  }
}
