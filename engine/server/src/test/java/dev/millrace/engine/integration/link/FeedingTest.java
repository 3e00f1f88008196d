package dev.millrace.engine.integration.link;

import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.integration.Outage;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how soon a write leaves for the AOF and the replicas, in virtual time. */
@Tag("slow")
class FeedingTest {
  /** So large that one writer is a peak, in which writes that no client waits for are batched. */
  private static final String VALUE = "v".repeat(8 << 10);

  private static final int ROUNDS = 400;

  private static SimulatedServer replicaOf(SimulatedServer master) {
    SimulatedServer replica = SimulatedServer.start("appendonly no");
    replica.follow(master);
    sleepMillis(2000);
    return replica;
  }

  private static double millisPerRound(SimulatedServer server, Runnable round) {
    long start = server.host.currentTimeMillis();
    for (int i = 0; i < ROUNDS; i++) {
      round.run();
    }
    return (server.host.currentTimeMillis() - start) / (double) ROUNDS;
  }

  @ParameterizedTest
  @ValueSource(strings = {"yes", "no"})
  @Simulated
  void aWriteShouldReachTheReplicaAtOnceAlthoughNoClientWaitsForThat(String aof) {
    SimulatedServer master =
        SimulatedServer.start("appendonly " + aof, "aof-write-before-reply no");
    SimulatedServer replica = replicaOf(master);

    for (int i = 0; i < 5; i++) {
      String count = master.client().text("INCR", "count");
      sleepMillis(3);

      assertThat(replica.client().text("GET", "count")).isEqualTo(count);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"yes", "no"})
  @Simulated
  void inAPeakAWaitShouldEndTheBatch(String aof) {
    SimulatedServer master =
        SimulatedServer.start("appendonly " + aof, "aof-write-before-reply no");
    replicaOf(master);

    double millis =
        millisPerRound(
            master,
            () -> {
              master.client().text("SET", "k", VALUE);
              assertThat(master.client().text("WAIT", 1, 0)).isEqualTo("1");
            });

    assertThat(millis).isLessThan(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"yes", "no"})
  @Simulated
  void inAPeakAReplyThatWaitsForTheReplicaShouldEndTheBatch(String aof) {
    SimulatedServer master = SimulatedServer.start("appendonly " + aof);
    replicaOf(master);

    assertThat(millisPerRound(master, () -> master.client().text("SET", "k", VALUE))).isLessThan(1);
  }

  @Test
  @Simulated
  void aRestoreThatWaitsForTheAofShouldEndTheBatch() {
    SimulatedServer server = SimulatedServer.start();
    server.client().text("SET", "k", "v");
    Object payload = Objects.requireNonNull(server.client().call("DUMP", "k"));

    double millis =
        millisPerRound(
            server,
            () ->
                assertThat(server.client().text("RESTORE", "k", 0, payload, "REPLACE"))
                    .isEqualTo("OK"));

    assertThat(millis).isLessThan(1);
  }

  @Test
  @Simulated
  void aReplyShouldNotWaitForANewReplicaThatGotTheWriteInItsBase() {
    SimulatedServer master =
        SimulatedServer.start("aof-write-before-reply yes", "repl-ping-replica-period 3600");
    master.client().text("SET", "k", "v");
    Outage.rewrite(master);
    replicaOf(master);

    master.client().send("GET", "k");
    sleepMillis(10);

    assertThat(master.client().hasInput()).isTrue();
  }

  @Test
  @Simulated
  void aReplicaShouldWaitForAHungDiskForOnlyASecond() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = replicaOf(master);
    master.disk.device().hangAfter(0);

    master.connect().send("SET", "k", "v");
    sleepMillis(500);
    assertThat(replica.client().call("GET", "k")).isNull();
    sleepMillis(1000);

    assertThat(replica.client().text("GET", "k")).isEqualTo("v");
    master.disk.device().repair();
  }

  @Test
  @Simulated
  void l3_aStalledReplicaWhoseSegmentAFullVolumeDeletesShouldBeDisconnected() {
    SimulatedServer master =
        SimulatedServer.startWithDisk(16 << 20, "aof-segment-size 1mb", "repl-backlog-size 64kb");
    master.routeTo(replicaOf(master)).stall();

    Outage.write(master, 24_000);
    Outage.rewrite(master);

    assertThat(master.log()).containsPattern("Disconnecting replica .*lack of free space");
    assertThat(master.infoNumber("replication", "connected_slaves")).isZero();
  }
}
