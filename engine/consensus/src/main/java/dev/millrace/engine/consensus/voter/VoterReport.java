package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.ReplicaOf;
import java.util.List;
import java.util.Map;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.jspecify.annotations.Nullable;

/**
 * The Raft state of one voter at one moment. An index is -1 if there is no such entry.
 *
 * @param leader the Raft leader that it follows or is
 * @param lastTerm of the last entry in its Raft log or snapshot
 * @param lastIndex of the last entry in its Raft log or snapshot
 * @param appliedIndex of the last entry that it has applied
 * @param voters all voters, as far as it knows
 * @param commitIndexes the highest commit index that it has heard of from each voter
 */
record VoterReport(
    ReplicaOf voter,
    VoterState state,
    @Nullable ReplicaOf leader,
    long term,
    long lastTerm,
    long lastIndex,
    long appliedIndex,
    List<ReplicaOf> voters,
    Map<ReplicaOf, Long> commitIndexes) {

  /** A voter of which only the state is known. */
  static VoterReport of(ReplicaOf voter, VoterState state) {
    return new VoterReport(voter, state, null, 0, 0, -1, -1, List.of(), Map.of());
  }

  /** Maps a Ratis role to a voter state. */
  static VoterState stateOf(RoleInfoProto role) {
    if (role.hasLeaderInfo()) {
      return VoterState.LEADER;
    }
    var leader = role.getFollowerInfo().getLeaderInfo();
    boolean hearsLeader =
        !leader.getId().getId().isEmpty()
            && leader.getLastRpcElapsedTimeMs() <= RaftSettings.ELECTION_MILLIS_MAX;
    return hearsLeader ? VoterState.FOLLOWER : VoterState.CANDIDATE;
  }

  /** The report of the leader with the highest term, or null. */
  static @Nullable VoterReport leaderOf(List<VoterReport> reports) {
    VoterReport leader = null;
    for (VoterReport each : reports) {
      if (each.state == VoterState.LEADER && (leader == null || each.term > leader.term)) {
        leader = each;
      }
    }
    return leader;
  }

  /** Raft's rule for votes: whether this voter's log is at least as up to date as the other's. */
  boolean isUpToDateWith(VoterReport other) {
    return lastTerm > other.lastTerm
        || (lastTerm == other.lastTerm && lastIndex >= other.lastIndex);
  }

  /** All voters but this one. */
  List<ReplicaOf> others() {
    return voters.stream().filter(each -> !each.equals(voter)).toList();
  }

  boolean isReachable() {
    return state != VoterState.UNREACHABLE;
  }
}
