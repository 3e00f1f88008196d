package dev.millrace.engine.changes;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.changes.Node.Change;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a change has the same ID and time on each node, whatever that node has been through.
 */
@Tag("slow")
class SameChangesOnEachNodeTest {
  private static SimulatedServer node() {
    return SimulatedServer.start(
        "change-stream-key changes",
        "appendonly yes",
        "appendfsync always",
        "repl-ping-replica-period 3600");
  }

  private static SimulatedServer replicaOf(SimulatedServer master) {
    SimulatedServer replica = node();
    replica.follow(master);
    return replica;
  }

  private static void write(SimulatedServer master, SimulatedServer... replicas) {
    master.client().text("INCR", "counter");
    List.of(replicas).forEach(replica -> replica.awaitOffset(master));
    sleepMillis(2000);
  }

  private static List<Change> changes(SimulatedServer server, String after) {
    return Node.changes(server.client().call("XREAD", "STREAMS", "changes", after));
  }

  private static List<String> ids(SimulatedServer server) {
    return changes(server, "1").stream().map(Change::id).toList();
  }

  private static void failOver(SimulatedServer from, SimulatedServer to) {
    to.client().text("REPLICAOF", "NO", "ONE");
    from.follow(to);
  }

  @Test
  @Simulated
  void aReplicaThatHasCrashedShouldGiveItsMastersIds() {
    SimulatedServer master = node();
    SimulatedServer replica = replicaOf(master);
    write(master, replica);
    replica.kill();
    replica.restart(master.replicaOf());
    write(master, replica);

    assertThat(ids(replica)).hasSize(2).isEqualTo(ids(master));
  }

  @Test
  @Simulated
  void aReplicaThatHasCrashedShouldKeepItsGroupsWhenItsLinkComesUp() {
    SimulatedServer master = node();
    SimulatedServer replica = replicaOf(master);
    write(master, replica);
    master.client().text("XGROUP", "CREATE", "changes", "mailers", "$");
    write(master, replica);
    replica.kill();
    master.routeTo(replica).stall();
    replica.restart(master.replicaOf());
    sleepMillis(2000);
    master.routeTo(replica).resume();
    write(master, replica);

    assertThat(replica.log()).doesNotContain("restart from the beginning");
  }

  @Test
  @Simulated
  void aReplicaThatLagsAfterACrashShouldNotReportADivergence() {
    SimulatedServer master = node();
    SimulatedServer replica = replicaOf(master);
    write(master, replica);
    replica.kill();
    write(master);
    master.routeTo(replica).stall();
    replica.restart(master.replicaOf());

    assertThat(replica.client().call("XREAD", "STREAMS", "changes", ids(master).getLast()))
        .isNull();
  }

  @Test
  @Simulated
  void l5_aReaderThatWaitsAheadOfAReplicaShouldLearnOfItsPromotion() {
    SimulatedServer master = node();
    SimulatedServer replica = replicaOf(master);
    write(master, replica);
    master.routeTo(replica).stall();
    write(master);
    write(master);
    try (RespClient reader = replica.connect()) {
      reader.send("XREAD", "BLOCK", 0, "STREAMS", "changes", ids(master).getLast());
      sleepMillis(500);
      replica.client().text("REPLICAOF", "NO", "ONE");
      for (int i = 0; i < 4; i++) {
        write(replica);
      }

      assertThat(RespClient.render(reader.read())).contains("diverged at offset");
    }
  }

  @Test
  @Simulated
  void aReplicaThatCrashesJustAfterItHasResumedShouldKeepTheGroups() {
    SimulatedServer master = node();
    SimulatedServer replica = replicaOf(master);
    master.client().text("XGROUP", "CREATE", "changes", "group", "$");
    write(master, replica);
    master.client().call("XREADGROUP", "GROUP", "group", "c", "NOACK", "STREAMS", "changes", ">");
    write(master, replica);
    for (int millis = 0; millis < 100; millis += 10) {
      replica.kill();
      master.routeTo(replica).stall();
      replica.restart(master.replicaOf());
      assertThat(replica.client().text("XINFO", "GROUPS", "changes"))
          .contains(ids(master).getFirst());
      master.routeTo(replica).resume();
      replica.awaitLink();
      sleepMillis(millis);
    }
  }

  @Test
  @Simulated
  void aFailbackWithoutAWriteShouldChangeNoId() {
    SimulatedServer master = node();
    SimulatedServer replica = replicaOf(master);
    write(master, replica);
    List<String> before = ids(master);
    failOver(master, replica);
    failOver(replica, master);
    sleepMillis(2000);

    assertThat(ids(master)).hasSize(1).isEqualTo(before).isEqualTo(ids(replica));
  }

  @Test
  @Simulated
  void aReplicaThatWasPromotedByMistakeShouldGiveItsMastersIdsAgain() {
    SimulatedServer master = node();
    SimulatedServer replica = replicaOf(master);
    write(master, replica);
    replica.client().text("REPLICAOF", "NO", "ONE");
    write(replica);
    write(master);
    replica.follow(master);
    write(master, replica);

    assertThat(replica.log()).contains("rolling back");
    assertThat(ids(replica)).hasSize(3).isEqualTo(ids(master));
  }

  @Test
  @Simulated
  void aFetchedChangeShouldHaveTheIdAndTimeOfItsOriginal() {
    SimulatedServer master = node();
    SimulatedServer away = replicaOf(master);
    write(master, away);
    away.stop();
    long writtenMillis = master.host.currentTimeMillis();
    write(master);
    master.client().text("BGREWRITEAOF");
    sleepMillis(60_000);
    SimulatedServer successor = replicaOf(master);
    eventually(() -> successor.infoField("replication", "log_covers_replicas").equals("1"));

    Change fetched = changes(successor, ids(master).getFirst()).getFirst();
    assertThat(fetched.id()).isEqualTo(ids(master).getLast());
    assertThat(Long.parseLong(fetched.field("time"))).isBetween(writtenMillis, writtenMillis + 100);
  }
}
