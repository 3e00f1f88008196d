package dev.millrace.engine.integration.link;

import static dev.millrace.engine.integration.Outage.field;
import static dev.millrace.engine.integration.Outage.node;
import static dev.millrace.engine.integration.Outage.write;
import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what a master records about a link to a scripted replica. */
@Tag("slow")
class ReplicaLinksTest {
  /** Returns a replica that has been sent 10 KB, and has acknowledged none of it. */
  private static RespClient resumeAt(SimulatedServer master) {
    write(master, 10);
    long offset = master.offset();
    write(master, 10);
    RespClient replica = master.connect();
    assertThat(replica.text("PSYNC", field(master, "master_replid"), offset + 1))
        .startsWith("CONTINUE");
    sleepMillis(100);
    return replica;
  }

  @Test
  @Simulated
  void aResyncThatBreaksShouldBeShownAsBrokenOffAlsoAfterARestart() {
    SimulatedServer master = node();

    resumeAt(master).close();

    sleepMillis(100);
    assertThat(field(master, "last_resync_result")).contains("state=broken-off");
    master.stop();
    master.restart();
    assertThat(master.client().text("MILLRACE", "RESYNCS")).contains("broken-off");
  }

  @Test
  @Simulated
  void aReplicaThatSendsOnlyNewlinesShouldTimeOutOnceTheyEnd() {
    SimulatedServer master = node("repl-timeout 3");
    RespClient loading = resumeAt(master);

    for (int second = 0; second < 10; second++) {
      loading.sendRaw(new byte[] {'\n'});
      sleepMillis(1000);
    }

    assertThat(field(master, "connected_slaves")).isEqualTo("1");
    eventually(() -> field(master, "connected_slaves").equals("0"));
  }

  @Test
  @Simulated
  void resetstatShouldClearTheCountsOfResyncsAndTheirBytes() {
    SimulatedServer master = node();
    resumeAt(master);
    assertThat(master.infoNumber("stats", "total_net_repl_output_bytes")).isPositive();

    master.client().text("CONFIG", "RESETSTAT");

    assertThat(master.info("stats"))
        .containsEntry("sync_partial_ok", "0")
        .containsEntry("total_net_repl_output_bytes", "0");
  }

  @Test
  @Simulated
  void aSyncShouldBeShownAsDoneAlthoughItsReplicaSendsNoAck() {
    SimulatedServer master = node();

    master.connect().send("SYNC");

    eventually(() -> master.infoNumber("stats", "sync_full") == 1);
    eventually(() -> field(master, "last_resync_result").contains("state=done"));
  }

  /** The transfer waits behind a reply that the replica never reads. */
  private static void leaveBeforeTheTransfer(SimulatedServer master, String id) {
    RespClient replica = master.connect();
    replica.send("GET", "large");
    sleepMillis(100);
    replica.send("PSYNC", id, 1);
    sleepMillis(10_000);
    assertThat(field(master, "connected_slaves")).isEqualTo("1");

    replica.close();

    eventually(() -> field(master, "connected_slaves").equals("0"));
  }

  private static SimulatedServer withLargeValue() {
    SimulatedServer master = node("repl-backlog-size 16kb");
    for (int i = 0; i < 3; i++) {
      master.client().text("SET", "large", "v".repeat(2 << 20));
    }
    return master;
  }

  @Test
  @Simulated
  void l7_aResyncThatEndsBeforeItsTransferBeginsShouldLeaveNoPin() {
    try (SimulatedServer master = withLargeValue()) {
      leaveBeforeTheTransfer(master, field(master, "master_replid"));

      assertThat(master.log()).contains("partial resync from the AOF");
    }
  }

  @Test
  @Simulated
  void aFullSyncThatEndsBeforeItsTransferBeginsShouldFreeItsSnapshotForTheNext() {
    try (SimulatedServer master = withLargeValue()) {
      master.disk.fillUpTo(0);
      eventually(() -> master.tryWrite("SET", "k", "v".repeat(100_000)).contains("MISCONF"));

      leaveBeforeTheTransfer(master, "?");

      assertThat(master.log()).contains("for a full sync to memory");
      SimulatedServer next = SimulatedServer.start();
      next.follow(master);
      next.awaitEqual(master);
      next.stop();
    }
  }
}
