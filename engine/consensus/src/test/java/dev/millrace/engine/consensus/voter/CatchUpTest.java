package dev.millrace.engine.consensus.voter;

import static dev.millrace.engine.consensus.voter.VoterState.CANDIDATE;
import static dev.millrace.engine.consensus.voter.VoterState.FOLLOWER;
import static dev.millrace.engine.consensus.voter.VoterState.LEADER;
import static dev.millrace.engine.consensus.voter.VoterState.UNREACHABLE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.config.ReplicaOf;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CatchUpTest {
  private static final ReplicaOf A = new ReplicaOf("a", 1);
  private static final ReplicaOf B = new ReplicaOf("b", 1);
  private static final ReplicaOf C = new ReplicaOf("c", 1);

  private static VoterReport report(ReplicaOf voter, VoterState state, long index) {
    return new VoterReport(voter, state, null, 1, 1, index, index, List.of(A, B, C), Map.of(A, 7L));
  }

  private static boolean isComplete(long own, VoterReport b, VoterReport c) {
    return CatchUp.isComplete(report(A, CANDIDATE, own), List.of(b, c));
  }

  @Test
  void bootstrapShouldRequireAMajorityOfEmptyVoters() {
    VoterReport absent = VoterReport.of(C, UNREACHABLE);
    assertThat(isComplete(-1, report(B, CANDIDATE, -1), absent)).isTrue();
    assertThat(isComplete(-1, VoterReport.of(B, UNREACHABLE), absent)).isFalse();
    assertThat(isComplete(-1, report(B, CANDIDATE, -1), report(C, CANDIDATE, 3))).isFalse();
  }

  @Test
  void aWipedVoterShouldVoteOnlyForTheCandidateWithTheLongestRaftLog(@TempDir Path directory)
      throws IOException {
    CatchUp catchUp = new CatchUp(directory);
    VoterReport own = report(A, CANDIDATE, -1);
    catchUp.updateElectable(List.of(own, report(B, CANDIDATE, 3), VoterReport.of(C, UNREACHABLE)));
    assertThat(List.of(A, B, C)).noneMatch(each -> catchUp.mayVoteFor(each.text()));
    catchUp.updateElectable(List.of(own, report(B, CANDIDATE, 3), report(C, CANDIDATE, 4)));
    assertThat(List.of(A, B, C))
        .filteredOn(each -> catchUp.mayVoteFor(each.text()))
        .containsExactly(C);
  }

  @Test
  void shouldVoteAfterCatchingUpWithTheLeader() {
    assertThat(isComplete(8, report(B, LEADER, 9), report(C, FOLLOWER, 5))).isFalse();
    assertThat(isComplete(9, report(B, LEADER, 9), VoterReport.of(C, UNREACHABLE))).isTrue();
  }

  @Test
  void catchingUpShouldNotRequireRaftEntriesAppendedInTheMeantime(@TempDir Path directory)
      throws IOException {
    CatchUp catchUp = new CatchUp(directory);

    assertThat(catchUp.hasRecoveredEntries(report(A, FOLLOWER, 8), report(B, LEADER, 9))).isFalse();
    assertThat(catchUp.hasRecoveredEntries(report(A, FOLLOWER, 10), report(B, LEADER, 11)))
        .isTrue();
    catchUp.begin();
    assertThat(catchUp.hasRecoveredEntries(report(A, FOLLOWER, 10), report(B, LEADER, 11)))
        .isFalse();
  }

  @Test
  void shouldDistinguishAVoterThatLostEntriesFromALaggingVoter() {
    assertThat(CatchUp.hasLostEntries(report(A, FOLLOWER, 6), report(B, LEADER, 9))).isTrue();
    assertThat(CatchUp.hasLostEntries(report(A, FOLLOWER, 7), report(B, LEADER, 9))).isFalse();
  }

  @Test
  void shouldStillBeCatchingUpAfterARestart(@TempDir Path directory) throws IOException {
    assertThat(new CatchUp(directory).mayVote()).isFalse();
    Files.createDirectories(directory.resolve("votes/" + RaftPeers.GROUP.getUuid() + "/current"));
    CatchUp restarted = new CatchUp(directory);
    assertThat(restarted.mayVote()).isFalse();
    restarted.end();
    assertThat(new CatchUp(directory).mayVote()).isTrue();
  }
}
