package dev.millrace.engine.consensus;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Decides whether a node trusts the voter at one of its {@code consensus-voters} addresses. A voter
 * of another deployment would send a new node to that deployment's leader, keep a running node out
 * of its own elections, and apply {@code TAKEOVER FORCE} to the wrong group.
 *
 * <p>Threads: any.
 */
final class VoterTrust {
  private final Set<String> named;
  private final Supplier<String> groupId;

  /** The voters' own names for each other, which may differ from those that the node uses. */
  private volatile Set<String> lastKnown = Set.of();

  /** Takes the configured voters and the node's group ID, which is empty before it joins. */
  VoterTrust(Set<String> named, Supplier<String> groupId) {
    this.named = named;
    this.groupId = groupId;
  }

  /** Whether that voter knows this node's group. Group IDs are random, so that is proof. */
  boolean isProven(VoterIdentity voter) {
    boolean isProven = !voter.groupId().isEmpty() && voter.groupId().equals(groupId.get());
    if (isProven && !voter.voters().isEmpty()) {
      lastKnown = voter.voters();
    }
    return isProven;
  }

  /**
   * Whether a majority belongs to the voter's deployment. This is the only evidence for a new node,
   * or after all voters have lost their disks.
   *
   * @param replies the configured voters' replies so far, including this voter's
   * @param isComplete whether no further reply will come
   */
  boolean isBacked(VoterIdentity voter, List<VoterIdentity> replies, boolean isComplete) {
    Set<String> known = lastKnown;
    if (!known.isEmpty()
        && Collections.disjoint(voter.voters(), known)
        && Collections.disjoint(voter.voters(), named)) {
      return false;
    }
    long backing = replies.stream().filter(voter::isWith).count();
    if (2 * backing > named.size()) {
      return true;
    }
    // The node may name voters that are yet to be added, or were removed.
    return isComplete
        && !voter.voters().isEmpty()
        && named.containsAll(voter.voters())
        && 2 * backing > voter.voters().size()
        && replies.stream().allMatch(other -> other.voters().isEmpty() || voter.isWith(other));
  }
}
