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
   * Whether the given voter can be trusted because most voters belong to its deployment.
   *
   * <p>Normally a voter earns trust by knowing this node's group ID. This method is the fallback
   * for when the node is new, or all voters have lost their disks.
   *
   * @param replies the configured voters' replies so far, including that of the given voter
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
    // At most half of the configured voters share this voter's deployment. But the configuration
    // may include voters that were removed or are not added yet. So check for a majority again,
    // this time against the voter's own list of Raft members.
    return isComplete
        && !voter.voters().isEmpty()
        && configured.containsAll(voter.voters())
        && 2 * backing > voter.voters().size()
        && replies.stream()
            .allMatch(other -> other.voters().isEmpty() || voter.isSameDeployment(other));
  }
}
