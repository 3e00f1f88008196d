package dev.millrace.engine.integration.failover;

import static dev.millrace.engine.integration.Outage.failOver;
import static dev.millrace.engine.integration.Outage.field;
import static dev.millrace.engine.integration.Outage.node;
import static dev.millrace.engine.integration.Outage.write;
import static dev.millrace.engine.simulation.machine.SimulatedServer.NOWHERE;
import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a server keeps nothing of its former role. */
@Tag("slow")
class RoleChangesTest {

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

  @Test
  @Simulated
  void aDelayedReplicaShouldRefuseAPromotionThatWouldDropItsWaitingWrites() {
    SimulatedServer master = node();
    SimulatedServer delayed = node("repl-apply-delay 3600");
    write(master, 10);
    delayed.follow(master);
    write(master, 10);
    eventually(() -> delayed.infoNumber("replication", "log_written_offset") >= master.offset());

    assertThat(delayed.client().wire("REPLICAOF", "NO", "ONE")).contains("APPLY CATCHUP");

    assertThat(field(delayed, "role")).isEqualTo("slave");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Simulated
  void l5_theReplicasOfAPromotedServerShouldLearnItsNewIdAtOnce(boolean hasLocalWrite) {
    SimulatedServer middle = node("replica-read-only no");
    middle.follow(node());
    SimulatedServer last = node();
    last.follow(middle);
    if (hasLocalWrite) {
      middle.client().text("SET", "local", "v");
    }

    middle.client().text("REPLICAOF", "NO", "ONE");
    sleepMillis(5000);

    assertThat(field(last, "master_replid")).isEqualTo(field(middle, "master_replid"));
    assertThat(last.digest()).isEqualTo(middle.digest());
  }

  @Test
  @Simulated
  void aPromotedServerShouldNameTheDatabaseOfItsFirstWrite() {
    SimulatedServer master = node();
    SimulatedServer replica = node();
    replica.follow(master);
    write(master, 10);
    replica.awaitOffset(master);
    replica.client().text("REPLICAOF", "NO", "ONE");
    RespClient follower = replica.connect();
    follower.text("PSYNC", field(master, "master_replid"), master.offset() + 1);

    replica.client().text("SET", "k", "v");

    assertThat(follower.readWire()).contains("SELECT");
  }

  @Test
  @Simulated
  void aDemotionShouldEndTheWaitOfABlockedClient() {
    SimulatedServer server = node();
    RespClient blocked = server.connect();
    blocked.send("BLPOP", "queue", 0);
    sleepMillis(10);

    server.beginToFollow(NOWHERE);

    assertThat(blocked.readWire()).startsWith("-UNBLOCKED");
  }

  @Test
  @Simulated
  void l5_aReplicaThatSkippedItsFullSyncShouldRememberThatAfterARestart() {
    SimulatedServer master = node();
    write(master, 10);
    SimulatedServer cache = node("repl-sync-less yes");
    cache.follow(master);
    cache.stop();
    cache.restart(master.replicaOf());
    cache.awaitLink();

    cache.client().text("CONFIG", "SET", "repl-sync-less", "no");
    cache.client().text("CLIENT", "KILL", "TYPE", "master");

    eventually(() -> cache.digest().equals(master.digest()));
  }
}
