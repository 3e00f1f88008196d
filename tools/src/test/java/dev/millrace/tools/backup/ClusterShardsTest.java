package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.ShardList;
import dev.millrace.tools.backup.source.ClusterNode;
import dev.millrace.tools.backup.source.ClusterShards;
import dev.millrace.tools.backup.source.MasterPolls;
import dev.millrace.tools.backup.source.MasterPolls.Report;
import dev.millrace.tools.backup.target.DirectoryDestination;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.restore.LostShard;
import dev.millrace.tools.restore.SlotHistory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterShardsTest {
  @TempDir Path root;

  private static final String FROM_A = "[0-<-" + "a".repeat(40) + "]";
  private static final String TO_C = "0 [0->-" + "c".repeat(40) + "]";

  private static ClusterNode node(String name, String role, String slots) {
    return ClusterNode.parse(name.repeat(40) + " :1@2 " + role + " 0 0 1 connected " + slots)
        .getFirst();
  }

  private static ClusterNode master(String name, String slots) {
    return node(name, "master -", slots);
  }

  private static ClusterNode master(String name) {
    return master(name, Integer.toString(name.charAt(0) - 'a'));
  }

  private static ClusterNode replica(String name, String master) {
    return node(name, "slave " + master.repeat(40), "");
  }

  private static Map<String, Report> says(String name, String slots, boolean hasKeys) {
    return Map.of(name.repeat(40), new Report(master(name, slots), hasKeys));
  }

  private static List<ClusterNode> withNewMaster() {
    return List.of(master("a"), master("b"), master("c", ""));
  }

  /** The imported slots of each current shard. */
  private List<String> imported() throws IOException {
    return SlotHistory.of(new DirectoryLocation(root)).newest().values().stream()
        .map(slots -> slots.imported().toString())
        .toList();
  }

  private ClusterShards ofTwoShards() throws IOException {
    ClusterShards shards = new ClusterShards(DirectoryDestination.open(root));
    shards.update(List.of(master("a"), master("b")), Map.of(), 1000);
    return shards;
  }

  private List<String> lost() throws IOException {
    return LostShard.allAt(new DirectoryLocation(root), Long.MAX_VALUE, Long.MAX_VALUE).stream()
        .map(lost -> lost.shard().name())
        .toList();
  }

  @Test
  void shouldReportNoDataLossIfAShardGaveAwayItsSlotsBeforeLeaving() throws IOException {
    ClusterShards shards = ofTwoShards();
    shards.update(List.of(replica("a", "b"), master("b")), Map.of(), 2000);

    assertThat(shards.update(List.of(master("a")), Map.of(), 3000))
        .containsOnlyKeys("shard-bbbbbbbb");
    assertThat(lost()).isEmpty();
  }

  @Test
  void shouldReportDataLossIfAShardLeavesTheClusterWhileOwningSlots() throws IOException {
    ofTwoShards().update(List.of(master("b")), Map.of(), 2000);

    assertThat(lost()).containsExactly("shard-aaaaaaaa");
  }

  @Test
  void shouldReportDataLossUntilTheOperatorConfirmsThatARemovedShardWasEmpty() throws IOException {
    ofTwoShards().update(List.of(replica("a", "b"), master("b")), Map.of(), 100_000);
    assertThat(lost()).containsExactly("shard-aaaaaaaa");

    assertThat(CommandLineRun.of("backup", "settle", root, "shard-aaaaaaaa", "--drained").status())
        .isZero();
    assertThat(LostShard.allAt(new DirectoryLocation(root), 100_000, 100_000)).isEmpty();
  }

  @Test
  void replacingTheWholeClusterShouldReportNoLostShards() throws IOException {
    ofTwoShards().update(List.of(master("c")), Map.of(), 100_000);

    assertThat(lost()).isEmpty();
    assertThat(ShardList.replacementsUpTo(new DirectoryLocation(root), 99_999)).isEmpty();
    assertThat(ShardList.replacementsUpTo(new DirectoryLocation(root), 100_000)).hasSize(1);
  }

  @Test
  void aReplicaThatRepeatsAnOpenSlotShouldNotBeAShard() throws IOException {
    ClusterNode replica = node("c", "myself,slave " + "b".repeat(40), FROM_A);

    assertThat(ofTwoShards().update(List.of(replica, master("a"), master("b")), Map.of(), 2000))
        .containsOnlyKeys("shard-aaaaaaaa", "shard-bbbbbbbb");
  }

  @Test
  void anImportWithoutKeysShouldBeFollowedButNotListed() throws IOException {
    ClusterShards shards = ofTwoShards();

    assertThat(shards.update(withNewMaster(), Map.of(), 2000)).hasSize(2);
    assertThat(shards.update(withNewMaster(), says("c", FROM_A, false), 3000)).hasSize(3);
    assertThat(shards.update(withNewMaster(), Map.of(), 4000)).hasSize(2);
    assertThat(ShardList.read(root)).hasSize(2);
  }

  @Test
  void aSilentTargetShouldBeListedOnTheWordOfItsSource() throws IOException {
    ClusterShards shards = ofTwoShards();
    shards.update(withNewMaster(), says("a", TO_C, true), 2000);
    assertThat(imported()).containsExactly("{}", "{}", "{0}");

    shards.update(List.of(master("a"), master("b")), Map.of(), 3000);
    assertThat(lost()).containsExactly("shard-cccccccc");
  }

  @Test
  void aMasterShouldBeAShardForAsLongAsItKeepsImportedKeys() throws IOException {
    ClusterShards shards = ofTwoShards();
    shards.update(withNewMaster(), says("c", FROM_A, true), 2000);
    assertThat(shards.update(withNewMaster(), says("c", "", true), 3000)).hasSize(3);
    assertThat(shards.update(withNewMaster(), says("c", "", false), 4000)).hasSize(2);

    shards.update(withNewMaster(), says("c", "", false), 99_000);
    shards.update(withNewMaster(), says("c", FROM_A, true), 100_000);
    shards.update(withNewMaster(), says("c", FROM_A, true), 101_000);
    assertThat(ShardList.read(root))
        .map(shard -> shard.absentUntil() + "-" + shard.goneSince())
        .containsExactly("0-0", "0-0", "1000-4000", "99000-0");
    assertThat(lost()).isEmpty();
  }

  @Test
  void anImportShouldStayWithItsShardThroughAFailover() throws IOException {
    ClusterShards shards = new ClusterShards(DirectoryDestination.open(root));
    Map<String, Report> reports = new HashMap<>(says("a", TO_C, true));
    shards.update(List.of(master("a"), master("c"), replica("d", "c")), reports, 1000);

    reports.putAll(says("d", "2", true));
    List<ClusterNode> after =
        List.of(master("a"), node("c", "master,fail -", ""), master("d", "2"));
    for (long millis : List.of(2000L, 3000L)) {
      assertThat(shards.update(after, reports, millis))
          .containsEntry("shard-cccccccc", after.getLast());
      assertThat(imported()).containsExactly("{}", "{0}");
    }
  }

  @Test
  void aTargetThatFailedOverBetweenTwoPollsShouldNotBecomeAShard() throws IOException {
    ClusterShards shards = new ClusterShards(DirectoryDestination.open(root));
    shards.update(List.of(master("a"), master("c"), replica("d", "c")), Map.of(), 1000);
    List<ClusterNode> after =
        List.of(master("a"), node("c", "master,fail -", ""), master("d", "2"));

    assertThat(shards.update(after, says("a", TO_C, true), 99_000)).hasSize(2);
    assertThat(imported()).containsExactly("{}", "{0}");
    ClusterShards first = new ClusterShards(DirectoryDestination.open(root.resolve("first")));
    assertThat(first.update(after, says("a", TO_C, true), 99_000)).hasSize(2);
  }

  @Test
  void aSilentTargetShouldCountAsLostOnceItsSourceHasClosedTheSlot() throws IOException {
    ClusterShards shards = ofTwoShards();
    shards.update(withNewMaster(), says("a", TO_C, true), 2000);

    assertThat(shards.update(withNewMaster(), Map.of(), 3000)).hasSize(3);
    assertThat(shards.update(withNewMaster(), says("a", "0", true), 4000)).hasSize(2);
    assertThat(lost()).containsExactly("shard-cccccccc");
  }

  @Test
  void aShardThatHandsOverAfterItsBackupHasEndedShouldStillBeRestored() throws IOException {
    ClusterShards shards = ofTwoShards();
    shards.stopRetiring();
    shards.update(List.of(replica("a", "b"), master("b", "0-1")), Map.of(), 2000);

    assertThat(ShardList.read(root)).map(ShardList.Shard::isGone).containsExactly(false, false);
  }

  @Test
  void slotsThatCannotBeSavedShouldNotHideTheMasters() throws IOException {
    ClusterShards shards = ofTwoShards();
    Path file = root.resolve(SlotHistory.FILE);
    Files.delete(file);
    Files.createDirectory(file);
    assertThat(shards.update(withNewMaster(), says("c", FROM_A, true), 2000)).hasSize(3);
    assertThatIOException().isThrownBy(shards::requireSaved);

    Files.delete(file);
    shards.update(withNewMaster(), says("c", FROM_A, true), 3000);
    shards.requireSaved();
    assertThat(imported()).containsExactly("{}", "{}", "{0}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "rediss | 10.0.0.1:1@2,one.example | [one.example:1, 10.0.0.1:1]",
        "rediss | ::1:1@2,one.example,shard-id=f | [one.example:1, [::1]:1]",
        "rediss | 10.0.0.1:1@2,,tls-port=0 | [10.0.0.1:1]",
        "redis | 10.0.0.1:1@2,one.example | [10.0.0.1:1]"
      })
  void withTlsTheAnnouncedHostNameShouldBeTriedFirst(String scheme, String field, String expected)
      throws IOException {
    ClusterNode node = ClusterNode.parse("id " + field + " master - 0 0 1 connected").getFirst();
    try (MasterPolls polls = new MasterPolls(new Login())) {
      assertThat(polls.addressesOf(Address.parse(scheme + "://given"), node)).hasToString(expected);
    }
  }
}
