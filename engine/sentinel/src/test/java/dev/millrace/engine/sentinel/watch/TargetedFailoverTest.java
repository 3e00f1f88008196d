package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.ErrorTexts;
import dev.millrace.engine.client.Reply;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests SENTINEL FAILOVER with TO: it promotes that replica, or says why it promotes none. */
class TargetedFailoverTest {
  private final FakeWorld world =
      FakeWorld.watching(
          "monitor m 10.0.0.1 6379 1",
          "down-after-milliseconds m 3000",
          "failover-timeout m 60000");
  private final FakeServer master = world.server("10.0.0.1", 6379);
  private final FakeServer preferred = world.server("10.0.0.2", 6379).follow(master);
  private final FakeServer target = world.server("10.0.0.3", 6379).follow(master);
  private final List<Reply> replies = new ArrayList<>();

  @BeforeEach
  void discover() {
    preferred.extraInfo = "slave_priority:1\r\n";
    world.advance(3_000);
    world.events.clear();
  }

  private void request(String target) {
    world.sentinel.handle(List.of(("failover m to " + target).split(" ")), replies::add);
  }

  private void beginHandover() {
    request("10.0.0.3 6379");
    world.advance(1_000);
    assertThat(master.takeReceived("FAILOVER"))
        .containsExactly("FAILOVER TO 10.0.0.3 6379 TIMEOUT 2000");
    assertThat(replies).isEmpty();
  }

  private void assertCompletes() {
    master.follow(target);
    target.promote();
    world.advance(500);
    assertThat(replies).containsExactly(SentinelQueries.OK);
    assertThat(world.call("get-master-addr-by-name", "m").toString()).contains("10.0.0.3");
  }

  private void assertFails(long withinMillis, String why) {
    world.advance(withinMillis);
    assertThat(replies).singleElement().isInstanceOf(Reply.Failure.class).asString().contains(why);
    assertThat(target.received).doesNotContain("SLAVEOF NO ONE");
    assertThat(preferred.received).doesNotContain("SLAVEOF NO ONE");
  }

  @Test
  void theReplyComesOnceTheNamedReplicaIsTheMaster() {
    beginHandover();
    assertCompletes();
    assertThat(world.takeEvents("+failover-choice"))
        .singleElement()
        .asString()
        .contains("10.0.0.3:6379", "#the operator named it");
  }

  @Test
  void aReplicaThatHasOnlyJustConnectedIsFound() {
    world.server("10.0.0.4", 6379).follow(master);
    request("10.0.0.4 6379");
    world.advance(1_500);
    assertThat(master.received).contains("FAILOVER TO 10.0.0.4 6379 TIMEOUT 2000");
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.1 6379, already the master",
    "10.0.0.9 6379, the master does not list it",
    "10.0.0.3 65536, Invalid port",
    "10.0.0.3 x, Invalid port",
    "b.example 6379, Invalid IP address",
    "10.0.0.3, Unknown failover option"
  })
  void aWrongAddressIsRefusedWithoutAnAttempt(String address, String why) {
    request(address);
    assertFails(3_500, why);
    assertThat(world.events).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "slave_priority:0, priority 0",
    "replica_write_obstacle:disk, cannot accept writes",
    "master_link_down_since_seconds:99, its link has been down"
  })
  void aReplicaThatHasJustBecomeUnfitIsRefused(String field, String why) {
    target.extraInfo = field + "\r\n";
    request("10.0.0.3 6379");
    assertFails(3_500, why);
  }

  @Test
  void theMastersRefusalIsPassedOnAndDoesNotPostponeAnAutomaticFailover() {
    master.reply("FAILOVER", new Reply.Failure("ERR FAILOVER already in progress."));
    request("10.0.0.3 6379");
    assertFails(1_500, "FAILOVER already in progress");

    master.stop();
    world.advance(6_000);
    assertThat(preferred.received).contains("SLAVEOF NO ONE");
  }

  @Test
  void aMasterThatFindsTheReplicaStaleIsAskedAgainForAWhile() {
    master.reply("FAILOVER", new Reply.Failure(ErrorTexts.FAILOVER_TARGET_NOT_READY + ": it lags"));
    request("10.0.0.3 6379");
    assertFails(5_000, "it lags");
    assertThat(master.takeReceived("FAILOVER")).hasSizeBetween(2, 4);
  }

  @Test
  void aLostReplyOfTheMasterDoesNotAbandonTheHandover() {
    master.replyOverrides.put("FAILOVER", _ -> null);
    beginHandover();
    world.advance(3_000);
    assertCompletes();
  }

  @Test
  void aRefusalThatComesLateIsPassedOn() {
    master.replyOverrides.put("FAILOVER", _ -> null);
    beginHandover();
    world.advance(2_500);
    master
        .withheld
        .getLast()
        .accept(new Reply.Failure("ERR FAILOVER requires connected replicas."));
    assertFails(300, "requires connected replicas");
  }

  @Test
  void theNameOfARenamedCommandStaysSecret() {
    world.call("set", "m", "rename-command", "FAILOVER", "s3cret");
    master.reply("s3cret", new Reply.Failure("ERR unknown command 's3cret', with args"));
    world.events.clear();
    request("10.0.0.3 6379");
    assertFails(1_500, "unknown command 'FAILOVER'");
    assertThat(world.events).noneMatch(event -> event.contains("s3cret"));
  }

  @ParameterizedTest
  @CsvSource({"5000, 2500", "30000, 10000"})
  void thePauseEndsBeforeOtherSentinelsTakeTheMasterForDown(String downAfter, String pause) {
    world.call("set", "m", "down-after-milliseconds", downAfter);
    request("10.0.0.3 6379");
    world.advance(1_000);
    assertThat(master.received).contains("FAILOVER TO 10.0.0.3 6379 TIMEOUT " + pause);
  }

  @Test
  void aPausedMasterGetsNoHelloThatWouldBlockTheAbort() {
    beginHandover();
    world.advance(8_000);
    assertThat(master.received)
        .filteredOn(command -> command.matches("(PUBLISH|FAILOVER) .*"))
        .startsWith("FAILOVER ABORT")
        .hasSizeGreaterThan(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void thereIsNoOkUnlessTheFormerMasterFollows(boolean isConnecting) {
    beginHandover();
    target.promote();
    if (isConnecting) {
      master.follow(target).isLinkUp = false;
    }
    assertFails(7_000, "the former master does not follow it");
  }

  @Test
  void aHandoverThatCompletesInTiltModeIsNotAborted() {
    beginHandover();
    world.now += 2_500;
    master.follow(target);
    target.promote();
    world.advance(32_000);
    assertThat(replies).containsExactly(SentinelQueries.OK);
    assertThat(master.received).doesNotContain("FAILOVER ABORT");
  }

  @Test
  void anUnrelatedMasterAtTheTargetsAddressDoesNotKeepTheFailoverOpen() {
    beginHandover();
    target.stop();
    target.promote();
    target.runId = "e".repeat(40);
    target.replicationId = "f".repeat(40);
    target.extraInfo = "millrace_version:1\r\n# Keyspace\r\ndb0:keys=100,expires=0\r\n";
    target.isUp = true;

    assertFails(21_000, "did not become the master in time");
    assertThat(master.received).contains("FAILOVER ABORT");
  }

  @Test
  void l5_aTargetThatRestartsEmptyDuringItsPromotionDoesNotBecomeTheMaster() {
    target.extraInfo = "# Keyspace\r\ndb0:keys=100,expires=0\r\n";
    beginHandover();
    target.stop();
    target.promote();
    target.runId = "e".repeat(40);
    target.replicationId = "f".repeat(40);
    target.extraInfo = "# Keyspace\r\n";
    target.isUp = true;

    assertFails(3_000, "has restarted without some of its data");
    assertThat(master.received).contains("FAILOVER ABORT");
    assertThat(world.call("get-master-addr-by-name", "m").toString()).contains("10.0.0.1");
  }

  @Test
  void aHandoverThatTakesTooLongIsCancelled() {
    beginHandover();
    assertFails(21_000, "did not become the master in time");
    assertThat(master.received).contains("FAILOVER ABORT");
  }

  @Test
  void aMasterThatDiesMeanwhileIsReplacedByAnElection() {
    beginHandover();
    master.stop();
    while (replies.isEmpty()) {
      world.advance(100);
    }
    assertFails(0, "the master has stopped replying");
    world.advance(3_000);
    assertThat(preferred.received).contains("SLAVEOF NO ONE");
  }

  @Test
  void aSecondRequestIsRefused() {
    request("10.0.0.3 6379");
    request("10.0.0.2 6379");
    assertFails(0, "INPROG");
  }

  @Test
  void anotherSentinelsFailoverEndsTheWait() {
    beginHandover();
    world.sentinel.hello("10.0.1.1,26379," + "b".repeat(40) + ",9,m,10.0.0.2,6379,9");
    assertFails(200, "another Sentinel's failover");
  }

  @ParameterizedTest
  @CsvSource({"remove, no longer monitored", "reset, SENTINEL RESET"})
  void aCommandThatDropsTheFailoverEndsTheWait(String command, String why) {
    beginHandover();
    world.call(command, "m");
    assertFails(200, why);
  }

  @Test
  void aSentinelThatCannotSaveItsEpochSaysSo() {
    world.diskFailure = "No space left on device";
    request("10.0.0.3 6379");
    assertFails(11_000, "cannot save its config file");
  }

  @Test
  void aSentinelInTiltModeSaysSo() {
    world.now += 2_500;
    request("10.0.0.3 6379");
    assertFails(200, "TILT");
  }
}
