package dev.millrace.backlog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.backlog.ReplicationHistory.Earlier;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ReplicationHistoryTest {
  private static final ReplicationId A = new ReplicationId("a".repeat(40));
  private static final ReplicationId B = new ReplicationId("b".repeat(40));
  private static final ReplicationId C = new ReplicationId("c".repeat(40));

  private static ReplicationHistory own(ReplicationId id, Earlier... earlier) {
    return new ReplicationHistory(id, List.of(earlier), true);
  }

  @Test
  void theCurrentReplicationIdShouldBeValidAtAnyOffset() {
    ReplicationHistory history = ReplicationHistory.startingWith(A);
    assertThat(history.covers(A, 0)).isTrue();
    assertThat(history.covers(A, Long.MAX_VALUE)).isTrue();
    assertThat(history.covers(B, 0)).isFalse();
  }

  @Test
  void shouldAcceptThePreviousIdUpToTheDivergencePoint() {
    ReplicationHistory history = ReplicationHistory.startingWith(A).fork(B, 1000);
    assertThat(history).isEqualTo(own(B, new Earlier(A, 1000)));
    // The replication ID changed from A to B at offset 1000. A replica with ID A can resume up to
    // that offset. (Redis would show second_repl_offset 1001, because PSYNC names the next byte.)
    assertThat(history.covers(A, 1000)).isTrue();
    assertThat(history.covers(A, 1001)).isFalse();
    assertThat(history.covers(B, 1001)).isTrue();
  }

  @Test
  void shouldRememberEarlierIdsAcrossSeveralRestarts() {
    ReplicationHistory history = ReplicationHistory.startingWith(A).fork(B, 10).fork(C, 20);
    assertThat(history.covers(A, 10)).isTrue();
    assertThat(history.covers(A, 11)).isFalse();
    assertThat(history.covers(B, 20)).isTrue();
    assertThat(history.covers(B, 21)).isFalse();
    assertThat(history.previousId()).isEqualTo(B);
    assertThat(history.previousValidUpTo()).isEqualTo(20);
  }

  @Test
  void oldReplicationIdsShouldBeValidOnlyUpToWhereTheStreamWasTruncated() {
    ReplicationHistory history = ReplicationHistory.startingWith(A).fork(B, 100).fork(C, 80);
    assertThat(history).isEqualTo(own(C, new Earlier(A, 80), new Earlier(B, 80)));
  }

  @Test
  void aRestartWithoutWritesShouldKeepThePreviousReplicationId() {
    ReplicationHistory recovered = ReplicationHistory.startingWith(A).fork(B, 10);
    assertThat(recovered.fork(C, 10)).isEqualTo(own(C, new Earlier(A, 10), new Earlier(B, 10)));
    assertThat(recovered.fork(C, 11)).isEqualTo(own(C, new Earlier(B, 11), new Earlier(A, 10)));
    ReplicationHistory masters = ReplicationHistory.ofMaster(A).adopt(B, 10);
    assertThat(masters.fork(C, 10)).isEqualTo(own(C, new Earlier(A, 10), new Earlier(B, 10)));
    assertThat(ReplicationHistory.ofMaster(A).fork(B, 0)).isEqualTo(own(B, new Earlier(A, 0)));
  }

  @Test
  void l7_aFullHistoryShouldFirstDropReplicationIdsThatHadNoWrites() {
    SplittableRandom random = new SplittableRandom(1);
    ReplicationHistory history = ReplicationHistory.startingWith(A).fork(B, 10).fork(C, 20);
    for (int start = 0; start < 2 * ReplicationHistory.EARLIER_MAX; start++) {
      history = history.fork(ReplicationId.random(random), 30);
    }
    assertThat(history.earlier()).hasSize(ReplicationHistory.EARLIER_MAX);
    assertThat(history.psyncId(30)).isEqualTo(C);
    assertThat(history.covers(A, 10)).isTrue();
    for (int start = 0; start < ReplicationHistory.EARLIER_MAX; start++) {
      history = history.fork(ReplicationId.random(random), 31 + start);
    }
    assertThat(history.earlier()).hasSize(ReplicationHistory.EARLIER_MAX);
    assertThat(history.covers(A, 10)).isFalse();
  }

  @Test
  void aHistoryShouldBeEmptyUntilTheServerWritesOrFollowsAMaster() {
    ReplicationHistory own = ReplicationHistory.startingWith(A);
    assertThat(own.isBlank(0)).isTrue();
    assertThat(own.isBlank(1)).isFalse();
    assertThat(own.fork(B, 0)).isEqualTo(ReplicationHistory.startingWith(B));
    assertThat(ReplicationHistory.ofMaster(A).isBlank(0)).isFalse();
    assertThat(ReplicationHistory.ofMaster(A).fork(B, 0).isBlank(0)).isFalse();
  }

  @Test
  void shouldReportTheReplicationIdOfTheLastWrite() {
    ReplicationHistory own = ReplicationHistory.startingWith(A).fork(B, 10);
    assertThat(own.psyncId(10)).isEqualTo(A);
    assertThat(own.psyncId(11)).isEqualTo(B);
    assertThat(own.adopt(C, 10).earlier()).containsExactly(new Earlier(A, 10), new Earlier(B, 10));
    assertThat(own.adopt(C, 11).earlier()).containsExactly(new Earlier(B, 11), new Earlier(A, 10));
    // Once a replica adopts its master's replication ID, it sends that ID in PSYNC, even if no
    // write has arrived since. The master may no longer recognize the older IDs.
    assertThat(own.adopt(C, 11).psyncId(11)).isEqualTo(C);
    assertThat(ReplicationHistory.startingWith(A).psyncId(0)).isEqualTo(A);
  }

  @Test
  void shouldSwitchBackToAnOldReplicationIdIfTheMasterUsesIt() {
    ReplicationHistory own = ReplicationHistory.startingWith(A).fork(B, 10);
    assertThat(own.adopt(A, 10)).isEqualTo(ReplicationHistory.ofMaster(A));
    assertThat(own.adopt(B, 10)).isSameAs(own);
  }

  @Test
  void theIdsOfACrashedReplicaShouldNotPassForTheWriterOfItsMastersStream() {
    ReplicationHistory masters = ReplicationHistory.ofMaster(A);
    ReplicationHistory crashedTwice = masters.fork(B, 10).fork(C, 10);
    assertThat(crashedTwice.adopt(masters, 10)).isEqualTo(masters);
    assertThat(crashedTwice.resumed(10)).isEqualTo(masters);
    assertThat(crashedTwice.resumed(11)).isSameAs(crashedTwice);
  }

  @Test
  void aMasterThatReportsOnlyItsLastIdsShouldNotMakeAReplicaForgetItsOwn() {
    ReplicationHistory inInfo = ReplicationHistory.ofMaster(B).adopt(C, 30);
    assertThat(ReplicationHistory.ofMaster(A).adoptReported(inInfo, 10).writerAt(9)).isEqualTo(A);
    ReplicationHistory beforeAWrite = ReplicationHistory.ofMaster(A).adopt(B, 10);
    assertThat(beforeAWrite.adoptReported(inInfo, 10).writerAt(9)).isEqualTo(A);
  }

  @Test
  void aMasterThatRevealsOnlyItsIdShouldNotMakeAReplicaForgetEarlierOnes() {
    ReplicationHistory replicas = ReplicationHistory.ofMaster(A).adopt(B, 10);
    assertThat(replicas.adopt(ReplicationHistory.ofMaster(B), 10)).isEqualTo(replicas);
    assertThat(replicas.fork(C, 10).adopt(B, 10).writerAt(9)).isEqualTo(A);
  }

  @Test
  void shouldRejectAnInvalidHistory() {
    assertThatThrownBy(() -> new Earlier(A, -1)).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> own(A, new Earlier(A, 1)))
        .isInstanceOf(IllegalArgumentException.class);
    Earlier[] many = new Earlier[ReplicationHistory.EARLIER_MAX + 1];
    Arrays.fill(many, new Earlier(B, 1));
    assertThatThrownBy(() -> own(A, many)).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void shouldGenerateAndParseIds() {
    ReplicationId id = ReplicationId.random(new SplittableRandom(7));
    assertThat(id.hex()).matches("[0-9a-f]{40}");
    assertThat(ReplicationId.random(new SplittableRandom(8))).isNotEqualTo(id);
    assertThat(ReplicationId.parse(id.hex().toUpperCase(Locale.ROOT))).isEqualTo(id);
    assertThat(ReplicationId.tryParse(id.toString())).isEqualTo(id);
    assertThat(ReplicationId.tryParse("?")).isNull();
    assertThat(ReplicationId.tryParse("g".repeat(40))).isNull();
    assertThatThrownBy(() -> ReplicationId.parse("?")).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> new ReplicationId("A".repeat(40)))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void anOffsetRangeShouldIncludeTheEndOffset() {
    OffsetRange range = new OffsetRange(5, 9);
    assertThat(range.lengthBytes()).isEqualTo(4);
    assertThat(range.serves(4)).isFalse();
    assertThat(range.serves(5)).isTrue();
    assertThat(range.serves(9)).isTrue();
    assertThat(range.serves(10)).isFalse();
    assertThatThrownBy(() -> new OffsetRange(2, 1)).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void shouldFormatTheMessageOfAFailedCheck() {
    Check.that(true, "never");
    assertThatThrownBy(() -> Check.that(false, "100% plain"))
        .isInstanceOf(AssertionError.class)
        .hasMessage("100% plain");
    assertThatThrownBy(() -> Check.that(false, "%d is odd", 3)).hasMessage("3 is odd");
    assertThatThrownBy(() -> Check.that(false, "%d > %d", 3, 2)).hasMessage("3 > 2");
    assertThatThrownBy(() -> Check.that(false, "%d %d %d", 3, 2, 1)).hasMessage("3 2 1");
    assertThatThrownBy(() -> Check.that(false, "%s and %s", A, null)).hasMessage(A + " and null");
  }
}
