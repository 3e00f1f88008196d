package dev.millrace.engine.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.cluster.MasterGuard.MasterInfo;
import dev.millrace.engine.cluster.state.MasterData.Finding;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.vetting.StreamTail;
import dev.millrace.engine.promotion.LostDataRule.Dataset;
import dev.millrace.engine.promotion.LostDataRule.Start;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class MasterGuardTest {
  private final SplittableRandom random = new SplittableRandom(1);
  private final ReplicationHistory ours = ReplicationHistory.ofMaster(ReplicationId.random(random));
  private final ReplicationHistory other =
      ReplicationHistory.ofMaster(ReplicationId.random(random));
  private final ReplicationHistory restarted = ours.fork(ReplicationId.random(random), 900);
  private final MasterGuard.LocalData held = holding(1_000);

  private MasterGuard.LocalData holding(long writesEnd) {
    return new MasterGuard.LocalData(
        "m", true, new Dataset(ours, 1_000, 100), new StreamTail(writesEnd, null));
  }

  private Finding compare(ReplicationHistory master, long offset, long keys) {
    return held.compare(
        new MasterHistory(master, 0, offset, false),
        new MasterInfo(keys, false, Start.UNKNOWN, false));
  }

  @Test
  void shouldDetectAMasterThatRestartedEmpty() {
    assertThat(compare(other, 0, 0)).isEqualTo(Finding.FOREIGN);
  }

  @Test
  void shouldDetectAMasterWithOlderDataRegardlessOfKeyCount() {
    assertThat(compare(ours, 10, 1)).isEqualTo(Finding.BEHIND);
    assertThat(compare(restarted, 900, 100)).isEqualTo(Finding.BEHIND);
    assertThat(compare(restarted, 900, 500)).isEqualTo(Finding.BEHIND);
  }

  @Test
  void shouldDetectThatARestartedMasterHasDiverged() {
    assertThat(compare(restarted, 901, 1)).isEqualTo(Finding.DIVERGED);
    assertThat(compare(restarted, 1_000, 1)).isEqualTo(Finding.DIVERGED);
    assertThat(compare(restarted, 5_000, 1)).isEqualTo(Finding.DIVERGED);
  }

  @Test
  void shouldFollowAMasterThatHasRestartedWithAllOfItsData() {
    ReplicationHistory intact = ours.fork(ReplicationId.random(random), 1_000);

    assertThat(compare(intact, 1_000, 100)).isEqualTo(Finding.INTACT);
    assertThat(compare(intact, 5_000, 1)).isEqualTo(Finding.INTACT);
  }

  @Test
  void shouldNotReportDataLossIfClientsDeletedAllKeys() {
    assertThat(compare(ours, 2_000, 0)).isEqualTo(Finding.INTACT);
  }

  @Test
  void shouldNotReportDataLossIfOnlyPingsAreMissing() {
    MasterHistory master = new MasterHistory(restarted, 0, 900, false);
    MasterInfo info = new MasterInfo(100, true, Start.UNKNOWN, false);

    assertThat(holding(900).compare(master, info)).isEqualTo(Finding.INTACT);
    assertThat(holding(901).compare(master, info)).isEqualTo(Finding.BEHIND);
  }

  @Test
  void aMasterWithOlderDataIsReplacedOnlyIfItHasAcceptedNoWrite() {
    MasterInfo unchanged = MasterInfo.parse("# Replication\r\nchanges_since_load:0\r\n");
    MasterInfo written = MasterInfo.parse("# Replication\r\nchanges_since_load:1\r\n");
    MasterHistory grown = new MasterHistory(restarted, 0, 950, false);

    assertThat(held.compare(grown, unchanged)).isEqualTo(Finding.BEHIND);
    assertThat(held.compare(grown, written)).isEqualTo(Finding.DIVERGED);
  }

  @Test
  void shouldFollowAStockMasterThatHasLoadedItsAof() {
    assertThat(compare(other, 0, 99)).isEqualTo(Finding.INCONCLUSIVE);
  }

  @Test
  void onlyAMillraceThatHasLoadedAndWrittenNothingIsBlank() {
    MasterHistory fresh = new MasterHistory(other, 0, 0, false);
    MasterHistory drained = new MasterHistory(other, 0, 70, false);
    MasterInfo millrace = MasterInfo.parse("# Server\r\nmillrace_version:1\r\nloading:0\r\n");
    MasterInfo stock = MasterInfo.parse("# Server\r\nredis_version:8\r\nloading:0\r\n");

    assertThat(held.compare(fresh, millrace)).isEqualTo(Finding.BLANK);
    assertThat(held.compare(fresh, stock)).isEqualTo(Finding.FOREIGN);
    assertThat(held.compare(drained, millrace)).isEqualTo(Finding.FOREIGN);
    assertThat(held.compare(fresh, new MasterInfo(1, true, Start.UNKNOWN, false)))
        .isEqualTo(Finding.FOREIGN);
  }

  @Test
  void aLowerOffsetAloneDoesNotReplaceAMasterThatHasWritesFromBeforeItsRestart() {
    ReplicationHistory branched = restarted.fork(ReplicationId.random(random), 950);

    MasterInfo unchanged = new MasterInfo(100, true, new Start(true, false), false);

    assertThat(held.compare(new MasterHistory(branched, 0, 950, false), unchanged))
        .isEqualTo(Finding.FOREIGN);
  }

  @Test
  void aMasterOfTheSameHistoryThatHasAcceptedWritesIsNeverReplacedAutomatically() {
    ReplicationHistory branched = restarted.fork(ReplicationId.random(random), 950);

    assertThat(compare(branched, 960, 100)).isEqualTo(Finding.DIVERGED);
    assertThat(compare(branched, 5_000, 100)).isEqualTo(Finding.DIVERGED);
  }
}
