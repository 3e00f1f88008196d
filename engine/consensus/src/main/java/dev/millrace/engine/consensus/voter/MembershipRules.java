package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.consensus.voter.OwnAddress.Resolver;
import java.io.IOException;
import java.net.UnknownHostException;
import java.util.List;

/** Refuses changes of the voters that Raft would accept, and that would cost the quorum. */
final class MembershipRules {
  /** Repeating the change cannot help; the message says why. */
  static final class RefusedException extends IOException {
    private static final long serialVersionUID = 1;

    RefusedException(String reason) {
      super(reason);
    }
  }

  private MembershipRules() {}

  /** One process under two names would have two votes. */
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

  /** The voters that remain must be able to commit the removal, and anything after it. */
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
