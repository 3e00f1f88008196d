package dev.millrace.engine.integration;

import static dev.millrace.engine.integration.Outage.failOver;
import static dev.millrace.engine.integration.Outage.node;
import static dev.millrace.engine.integration.Outage.write;
import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a server keeps nothing of its former role. */
@Tag("slow")
class RoleChangesTest {
  private static final String NOWHERE = "10.0.9.9";

  private static long fullSyncs(SimulatedServer one, SimulatedServer other) {
    return one.infoNumber("stats", "sync_full") + other.infoNumber("stats", "sync_full");
  }

  /** Returns a replica whose dataset differs from its AOF. */
  private static SimulatedServer withLocalWrite(SimulatedServer master) {
    SimulatedServer replica = node("replica-read-only no");
    write(master, 10);
    replica.follow(master);
    assertThat(replica.client().text("SET", "local", "v")).isEqualTo("OK");
    return replica;
  }

  @Test
  @Simulated
  void thePastOfAPromotedWritableReplicaShouldCostOnlyOneFullSync() {
    SimulatedServer first = node();
    SimulatedServer second = withLocalWrite(first);
    second.client().text("REPLICAOF", "NO", "ONE");
    write(second, 10);
    first.follow(second);
    long fullSyncs = fullSyncs(first, second);

    failOver(second, first);
    write(first, 10);
    failOver(first, second);

    first.awaitEqual(second);
    assertThat(fullSyncs(first, second)).isEqualTo(fullSyncs);
  }

  @Test
  @Simulated
  void aDemotionShouldCancelTheRewriteThatThePromotionNeeded() {
    SimulatedServer replica = withLocalWrite(node());
    replica.client().text("CONFIG", "SET", "rdb-key-save-delay", 10_000_000);
    replica.client().text("REPLICAOF", "NO", "ONE");
    eventually(() -> replica.infoNumber("persistence", "aof_rewrite_in_progress") == 1);

    replica.beginToFollow(NOWHERE);
    sleepMillis(3000);

    assertThat(replica.infoNumber("persistence", "aof_rewrite_in_progress")).isZero();
  }

  @Test
  @Simulated
  void l5_aDelayedReplicaThatIsPromotedBeforeAMistakeShouldGiveItsDataToTheMaster() {
    SimulatedServer master = node();
    SimulatedServer delayed = node("repl-apply-delay 3600");
    write(master, 10);
    delayed.follow(master);
    String digest = master.digest();
    delayed.client().text("MILLRACE", "APPLY", "UNTIL", master.offset());
    master.client().text("FLUSHALL");
    eventually(() -> delayed.infoNumber("replication", "log_written_offset") >= master.offset());

    assertThat(delayed.client().text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
    master.follow(delayed);

    master.awaitEqual(delayed);
    assertThat(master.digest()).isEqualTo(digest);
  }

  @Test
  @Simulated
  void theProcessShouldHearOfEachChangeOfRole() {
    SimulatedServer server = node();
    AtomicInteger changes = new AtomicInteger();
    server.insight().onRoleChange(changes::incrementAndGet);

    server.beginToFollow(NOWHERE);
    assertThat(changes).hasValue(1);
    server.client().text("REPLICAOF", "NO", "ONE");
    assertThat(changes).hasValue(2);
  }
}
