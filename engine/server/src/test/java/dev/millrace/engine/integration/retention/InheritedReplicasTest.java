package dev.millrace.engine.integration.retention;

import static dev.millrace.engine.integration.Outage.absent;
import static dev.millrace.engine.integration.Outage.awaitCoverage;
import static dev.millrace.engine.integration.Outage.failOver;
import static dev.millrace.engine.integration.Outage.field;
import static dev.millrace.engine.integration.Outage.node;
import static dev.millrace.engine.integration.Outage.rewrite;
import static dev.millrace.engine.integration.Outage.write;
import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.integration.Outage;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what a replica knows of its master's other replicas, and does for them once promoted. */
@Tag("slow")
@Timeout(120)
class InheritedReplicasTest {
  private static final String SHORT_RETENTION = "aof-retention-size 200kb";

  private static void promote(SimulatedServer replica) {
    assertThat(replica.client().text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
  }

  private static long forget(SimulatedServer master, SimulatedServer gone) {
    return Long.parseLong(master.client().text("MILLRACE", "FORGET", gone.address(), gone.port()));
  }

  @Test
  @Simulated
  void aPromotedReplicaShouldListTheAbsentOnesAndItsCrashedMaster() {
    SimulatedServer successor = node();
    SimulatedServer third = node();
    Outage outage = new Outage(node(), successor, third);
    long left = outage.master.offset();
    write(outage.master, 50);
    sleepMillis(20_000);
    write(outage.master, 10);
    successor.awaitOffset(outage.master);
    assertThat(absent(successor)).as("only the master lists them").isEmpty();
    outage.master.kill();
    long promotedAt = successor.offset();
    promote(successor);

    assertThat(absent(successor))
        .containsOnlyKeys(outage.master.address(), outage.away.address(), third.address());
    assertThat(absent(successor).get(outage.away.address()))
        .containsPattern("state=resumable,offset=" + left + ",absent_seconds=2\\d,");
    assertThat(absent(successor).get(outage.master.address()))
        .contains("port=6379,state=resumable,offset=" + promotedAt + ",");
    third.follow(successor);
    outage.master.restart(successor.replicaOf());
    outage.master.awaitLink();
    assertThat(outage.returnTo(successor)).isEqualTo("in-log");
    assertThat(absent(successor)).isEmpty();
    assertThat(successor.log()).doesNotContain("Absent replica");
  }

  @Test
  @Simulated
  void aReplicaThatWasAheadOfTheNewMasterShouldBeListedAtThePromotion() {
    SimulatedServer successor = node();
    SimulatedServer ahead = node();
    SimulatedServer master = new Outage(node(), successor, ahead).master;
    successor.client().text("CLIENT", "PAUSE", 5000, "WRITE");
    write(master, 10);
    sleepMillis(2500);
    master.kill();
    ahead.kill();
    long promotedAt = successor.offset();
    promote(successor);
    sleepMillis(3000);
    write(successor, 50);

    assertThat(absent(successor).get(ahead.address()))
        .contains("state=resumable,offset=" + promotedAt + ",");
    ahead.restart(successor.replicaOf());
    ahead.awaitEqual(successor);
    assertThat(ahead.log()).contains("cut-");
    assertThat(successor.infoNumber("stats", "sync_full")).isZero();
  }

  @Test
  @Simulated
  void aReplicaThatCanNoLongerAskShouldNotClaimToCoverTheOthers() {
    SimulatedServer replica = node();
    SimulatedServer master = new Outage(node("repl-ping-replica-period 1"), replica).master;
    awaitCoverage(replica);
    master.client().text("CONFIG", "SET", "maxclients", 2);
    master.client().text("CLIENT", "KILL", "TYPE", "normal");

    eventually(() -> field(replica, "log_covers_replicas").equals("-1"));
    assertThat(field(replica, "master_link_status")).isEqualTo("up");
  }

  @Test
  @Simulated
  void aReplicaThatRestartsWithoutItsMasterShouldStillKnowWhoIsAway() {
    SimulatedServer successor = node();
    Outage outage = new Outage(node(), successor);
    sleepMillis(2000);
    outage.master.kill();
    successor.kill();
    successor.restart(outage.master.replicaOf());
    assertThat(field(successor, "log_covers_replicas")).isEqualTo("-1");
    successor.stop();
    successor.restart();

    eventually(() -> absent(successor).size() == 2);
    assertThat(absent(successor).values()).allMatch(line -> line.contains("state=resumable"));
  }

  @ParameterizedTest
  @ValueSource(ints = {100, 0})
  @Simulated
  void aReplicaShouldKeepTheSegmentsOfOneThatCatchesUpIfItCanBePromoted(int priority) {
    SimulatedServer successor = node(SHORT_RETENTION, "replica-priority " + priority);
    Outage outage = new Outage(node("repl-transfer-max-rate 1kb"), successor);
    write(outage.master, 150);
    // A replica that lags less would not wait for the rate limit.
    sleepMillis(15_000);
    outage.away.restart(outage.master.replicaOf());
    outage.away.awaitLink();
    sleepMillis(2000);
    write(outage.master, 500);
    successor.awaitOffset(outage.master);
    rewrite(successor);
    sleepMillis(3000);

    assertThat(field(successor, "log_covers_replicas")).isEqualTo(priority > 0 ? "1" : "0");
    outage.master.kill();
    promote(successor);
    write(successor, 50);
    rewrite(successor);
    outage.away.stop();
    assertThat(outage.returnTo(successor)).isEqualTo(priority > 0 ? "in-log" : "before-log");
  }

  @Test
  @Simulated
  void failoversShouldRenewNoGraceAndPassOnNoLostReplica() {
    String[] directives = {SHORT_RETENTION, "aof-retention-grace 30", "aof-retention-time 30"};
    SimulatedServer second = node(directives);
    SimulatedServer first = node(directives);
    Outage outage = new Outage(first, second);
    write(first, 50);
    sleepMillis(20_000);
    failOver(first, second);
    assertThat(absent(second).get(outage.away.address()))
        .doesNotContain("lost")
        .containsPattern("left_seconds=\\d,|left_seconds=1[01],");
    rewrite(second);
    sleepMillis(12_000);

    assertThat(absent(second).get(outage.away.address())).contains("state=lost");
    failOver(second, first);
    assertThat(absent(first)).isEmpty();
  }

  @Test
  @Simulated
  void aForgottenReplicaShouldStayForgottenThroughAFailoverAndTheReturnOfEveryNode() {
    SimulatedServer second = node();
    SimulatedServer third = node();
    Outage outage = new Outage(node(), second, third);
    SimulatedServer first = outage.master;
    sleepMillis(2000);
    third.stop();
    first.kill();
    promote(second);
    SimulatedServer fourth = node();
    fourth.follow(second);
    awaitCoverage(fourth);

    assertThat(forget(second, outage.away)).isOne();
    second.kill();
    promote(fourth);

    assertThat(absent(fourth)).containsOnlyKeys(first.address(), second.address(), third.address());
    SimulatedServer master = fourth;
    for (SimulatedServer returning : List.of(first, third)) {
      returning.restart(master.replicaOf());
      awaitCoverage(returning);
      failOver(master, returning);
      assertThat(absent(returning)).doesNotContainKey(outage.away.address());
      master = returning;
    }
  }

  @Test
  @Simulated
  void aReplicaThatStaysWithTheFormerMasterShouldMissNothingUntilThatLeaves() {
    SimulatedServer second = node();
    SimulatedServer third = node();
    Outage outage = new Outage(node(), second, third);
    sleepMillis(2000);
    failOver(outage.master, second);
    write(second, 50);
    sleepMillis(20_000);

    assertThat(absent(second).get(third.address()))
        .containsPattern("offset=" + second.offset() + ",absent_seconds=[0-3],missed_bytes=0,");
    assertThat(absent(outage.master)).isEmpty();
    outage.master.stop();
    sleepMillis(20_000);
    assertThat(absent(second).get(third.address())).containsPattern("absent_seconds=2\\d,");
    promote(third);
    assertThat(absent(third))
        .containsOnlyKeys(outage.away.address(), outage.master.address(), second.address());
  }

  @Test
  @Simulated
  void aReplicaShouldNotMissItsOwnReplicaOnceThatFollowsTheMaster() {
    SimulatedServer middle = node();
    SimulatedServer master = new Outage(node(), middle).master;
    SimulatedServer last = node();
    last.follow(middle);
    sleepMillis(2000);
    last.stop();
    eventually(() -> absent(middle).containsKey(last.address()));

    last.restart(master.replicaOf());

    eventually(() -> absent(middle).isEmpty());
  }

  @ParameterizedTest
  @ValueSource(strings = {"+info", "+replconf|position", ""})
  @Simulated
  void withoutThePermissionAReplicaShouldKnowNothingAndNotKeepAsking(String rules) {
    SimulatedServer successor = node();
    String user = "user limited on >secret +ping +psync +replconf|listening-port +replconf|ack ";
    Outage outage = new Outage(node(user + rules), successor);
    awaitCoverage(successor);
    successor.client().text("CONFIG", "SET", "masteruser", "limited", "masterauth", "secret");
    successor.client().text("CLIENT", "KILL", "TYPE", "master");
    sleepMillis(5000);
    long errors = outage.master.infoNumber("stats", "total_error_replies");
    sleepMillis(20_000);

    assertThat(outage.master.infoNumber("stats", "total_error_replies")).isEqualTo(errors);
    assertThat(field(successor, "log_covers_replicas")).isEqualTo("-1");
    promote(successor);
    assertThat(absent(successor)).isEmpty();
  }

  @Test
  @Simulated
  void aPromotionWithoutAnAofShouldLogWhichReplicasLoseTheirPlace() {
    SimulatedServer successor = node("appendonly no");
    Outage outage = new Outage(node(), successor);
    write(outage.master, 3000);
    eventually(() -> field(successor, "log_fetch_state").equals("off"));
    assertThat(field(successor, "log_covers_replicas")).isEqualTo("0");
    failOver(outage.master, successor);

    eventually(() -> successor.log().contains("can no longer resume"));
    assertThat(successor.log().lines().filter(line -> line.contains("Absent replica")))
        .singleElement()
        .asString()
        .contains(outage.away.address(), "appendonly");
  }

  @Test
  @Simulated
  void enablingTheAofShouldLogWhichReplicasLoseTheirPlace() {
    Outage outage = new Outage(node("appendonly no"));
    write(outage.master, 3000);
    assertThat(absent(outage.master).get(outage.away.address())).contains("state=resumable");
    outage.master.client().text("CONFIG", "SET", "appendonly", "yes");

    eventually(() -> outage.master.log().contains("can no longer resume"));
    assertThat(outage.master.log())
        .containsPattern("Absent replica " + outage.away.address() + ".*CONFIG SET appendonly yes");
  }
}
