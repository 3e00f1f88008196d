package dev.millrace.engine.consensus;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Decides whether this node trusts a voter that is listed in {@code consensus-voters}. Trusting a
 * voter of another deployment would do harm in three ways. A new node would follow the wrong
 * leader, a running node would miss its group's elections, and {@code TAKEOVER FORCE} would hit the
 * wrong group.
 *
 * <p>Threads: any.
 */
final class VoterTrust {
  private final Set<String> configured;
  private final Supplier<String> groupId;

  /**
   * The voter addresses last reported by a trusted voter. They may differ from the configured
   * addresses.
   */
  private volatile Set<String> lastKnown = Set.of();

  /** Takes the configured voters and the node's group ID, which is empty before it joins. */
  VoterTrust(Set<String> configured, Supplier<String> groupId) {
    this.configured = configured;
    this.groupId = groupId;
  }

  /**
   * Whether the voter knows the ID of this node's group. The ID is random, so only a voter of the
   * same deployment can know it.
   */
  boolean isProven(VoterIdentity voter) {
    boolean isProven = !voter.groupId().isEmpty() && voter.groupId().equals(groupId.get());
    if (isProven && !voter.voters().isEmpty()) {
      lastKnown = voter.voters();
    }
    return isProven;
  }

  /**
   * Whether a majority of the voters is in the same deployment as the given voter. This is the
   * fallback if there is no group ID to compare: the node is new, or all voters have lost their
   * disks.
   *
   * @param replies the replies received so far from the configured voters, including the given
   *     voter
   * @param isComplete whether no further reply will come
   */
  boolean isBacked(VoterIdentity voter, List<VoterIdentity> replies, boolean isComplete) {
    Set<String> known = lastKnown;
    if (!known.isEmpty()
        && Collections.disjoint(voter.voters(), known)
        && Collections.disjoint(voter.voters(), configured)) {
      return false;
    }
    long backing = replies.stream().filter(voter::isSameDeployment).count();
    if (2 * backing > configured.size()) {
      return true;
    }
    // This voter lacks a majority among the configured voters. But consensus-voters may list voters
    // that were removed or are not added yet. So also accept a majority among the actual Raft
    // members, as this voter reports them.
    return isComplete
        && !voter.voters().isEmpty()
        && configured.containsAll(voter.voters())
        && 2 * backing > voter.voters().size()
        && replies.stream()
            .allMatch(other -> other.voters().isEmpty() || voter.isSameDeployment(other));
  }
}
