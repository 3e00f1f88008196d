package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.ReplicaOf;
import java.util.List;
import java.util.Map;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of one voter's Raft state. An index is -1 if there is no such entry.
 *
 * @param leader the Raft leader, which may be the voter itself
 * @param lastTerm the term of the last entry in the Raft log or snapshot
 * @param lastIndex the index of the last entry in the Raft log or snapshot
 * @param appliedIndex the index of the last applied entry
 * @param voters all voters known to this voter
 * @param commitIndexes the highest known commit index of each voter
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

  /** Creates a report that has only a state, with no Raft log details. */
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
