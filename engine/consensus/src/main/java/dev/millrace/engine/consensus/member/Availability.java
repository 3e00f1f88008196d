package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Group;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Decides from a {@link Member}'s state which commands the node can serve, and whether it is
 * healthy.
 *
 * <p>Owned by: executor thread.
 */
public final class Availability {
  private static final String NO_LEADER =
      "MASTERDOWN The voters have not elected a leader yet, or cannot be reached.";

  private final Member member;
  private final Host host;
  private final LeaderWatch watch;

  Availability(Member member, Host host, LeaderWatch watch) {
    this.member = member;
    this.host = host;
    this.watch = watch;
  }

  /** Whether this node is the leader, is not handing over, and has not lost its quorum. */
  public boolean isServing() {
    Leadership leadership = member.leadership();
    return leadership != null && leadership.refusal(false, 0) == null;
  }

  /** Whether this node is a follower and is receiving data from its leader. */
  public boolean hearsLeader() {
    return isFollowing() && host.leaderIdleNanos() >= 0 && !watch.isLost();
  }

  /** Returns the error for a command on the dataset, or null if the command may run. */
  public @Nullable String refusal(boolean isWrite, int minReplicas, boolean staleReads) {
    Leadership leadership = member.leadership();
    if (leadership != null) {
      return leadership.refusal(isWrite, minReplicas);
    }
    if (!isWrite && host.servesFollowerReads()) {
      return member.reads().admit();
    }
    if (!isWrite && staleReads) {
      return null;
    }
    return isFollowing()
        ? "READONLY This node is a follower; send the command to the leader at "
            + watch.address()
            + "."
        : NO_LEADER;
  }

  /** Whether this node is a follower whose reads the leader can be expected to confirm. */
  public boolean confirmsReads() {
    return groupIfReadable() != null && !watch.isLost() && !member.reads().isFailing();
  }

  /** The group's nodes, including those that are stopped or partitioned. */
  public Collection<NodeStatus> nodes() {
    Leadership leadership = member.leadership();
    if (leadership != null) {
      return leadership.nodes();
    }
    Group group = member.group();
    return group == null ? List.of() : NodeStatus.of(group, NodeStatus.State.OUT_OF_SYNC).values();
  }

  /** How many more nodes may fail. Only the leader knows. */
  public OptionalLong toleratedFailures() {
    Leadership leadership = member.leadership();
    return leadership == null
        ? OptionalLong.empty()
        : OptionalLong.of(leadership.toleratedFailures());
  }

  /** Whether this node is a serving leader, or a follower that could take over at once. */
  public boolean isInSync() {
    if (member.isLeader()) {
      return !member.isLeaving() && isServing();
    }
    Group group = member.group();
    return hearsLeader() && group != null && member.mayLead(group) && !member.needsRollCall(group);
  }

  /** Returns the group if this node is a connected in-sync follower, otherwise null. */
  @Nullable Group groupIfReadable() {
    Group group = member.group();
    return isFollowing() && host.isLinkUp() && group != null && member.isMemberOf(group)
        ? group
        : null;
  }

  private boolean isFollowing() {
    return member.state() == Member.State.FOLLOWING;
  }
}
