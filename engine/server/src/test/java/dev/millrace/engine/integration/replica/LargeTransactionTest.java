package dev.millrace.engine.integration.replica;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.LiveServer;
import java.io.UncheckedIOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests transactions that exceed a batch, the Java heap, or an int. */
@Tag("server")
@Timeout(600)
class LargeTransactionTest {
  private static final String SETS =
      "local v = string.rep('v', ARGV[2]) for i = 1, ARGV[1] do"
          + " redis.call('SELECT', i % 2) redis.call('SET', 'k', v) redis.call('INCR', 'n') end";

  @Test
  @Tag("long")
  void aReplicaAndAStartShouldApplyMoreCommandsThanTheHeapCouldIndex() {
    replicateAndRestart("EVAL", "for i = 1, 1100000 do redis.call('INCR', 'n') end", 0);
  }

  @Test
  @Tag("long")
  void aReplicaAndAStartShouldApplyMoreThanTwoGigabytes() {
    replicateAndRestart("EVAL", SETS, 0, 2200, 1_000_000);
  }

  private static void replicateAndRestart(Object... script) {
    String[] options = {"--appendonly", "yes", "--auto-aof-rewrite-percentage", "0"};
    try (LiveServer master = LiveServer.startFast(options);
        LiveServer replica = LiveServer.startWithResidentHeap(48, options)) {
      replica.follow(master.port());
      Followers.awaitLink(replica);
      master.client().send(script);
      // The script may take longer than the client's read timeout.
      await()
          .atMost(Duration.ofMinutes(3))
          .ignoreException(UncheckedIOException.class)
          .until(() -> master.client().read() == null);
      await()
          .atMost(Duration.ofMinutes(3))
          .pollInSameThread()
          .until(() -> !replica.isAlive() || master.client().text("WAIT", 1, 1000).equals("1"));
      assertThat(replica.digest()).isEqualTo(master.digest());
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
      replica.shutdown();
      replica.restart();
      assertThat(replica.client().text("EXISTS", "n")).isEqualTo("1");
      assertThat(replica.digest()).isEqualTo(master.digest());
    }
  }

  @Test
  @Simulated
  void l1_aDelayedReplicaShouldStoreALongTransactionAndApplyAllOrNothing() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer delayed = SimulatedServer.start("repl-apply-delay 3600");
    SimulatedServer chained = SimulatedServer.start();
    delayed.follow(master);
    chained.follow(delayed);
    master.client().call("EVAL", SETS, 0, 301, 10_000);
    long end = master.offset();
    eventually(() -> chained.offset() >= end);
    assertThat(chained.digest()).isEqualTo(master.digest());

    applyUntil(delayed, end - 100);
    assertThat(delayed.client().text("DBSIZE")).isEqualTo("0");
    applyUntil(delayed, end);
    assertThat(delayed.infoNumber("replication", "repl_applied_offset")).isEqualTo(end);
    assertThat(delayed.digest()).isEqualTo(master.digest());
  }

  private static void applyUntil(SimulatedServer delayed, long offset) {
    delayed.client().text("MILLRACE", "APPLY", "UNTIL", offset);
    delayed.client().text("MILLRACE", "APPLY", "CATCHUP");
    sleepMillis(2000);
  }
}
