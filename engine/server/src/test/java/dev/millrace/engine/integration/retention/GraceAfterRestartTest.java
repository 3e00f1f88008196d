package dev.millrace.engine.integration.retention;

import static dev.millrace.engine.integration.Outage.node;
import static dev.millrace.engine.integration.Outage.rewrite;
import static dev.millrace.engine.integration.Outage.write;
import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.integration.Outage;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** No replica can return while its master loads, so the grace begins again after the load. */
@Tag("slow")
class GraceAfterRestartTest {
  private static final String GRACE = "aof-retention-grace 20";
  private static final long GRACE_MILLIS = 20_000;

  private static void restartSlowly(SimulatedServer master) {
    long start = master.host.currentTimeMillis();
    master.stop();
    master.restart("key-load-delay 500000");
    assertThat(master.host.currentTimeMillis() - start).isGreaterThan(GRACE_MILLIS);
  }

  private static SimulatedServer masterWithKeys(String retention) {
    SimulatedServer master = node(GRACE, retention);
    for (int i = 0; i < 50; i++) {
      master.client().text("SET", "small" + i, "v");
    }
    return master;
  }

  @Test
  @Simulated
  void theSegmentsOfAnAbsentReplicaShouldOutlastALongLoad() {
    Outage outage = new Outage(masterWithKeys("aof-retention-size 200kb"));
    write(outage.master, 150);
    rewrite(outage.master);

    restartSlowly(outage.master);
    write(outage.master, 150);
    rewrite(outage.master);

    assertThat(outage.returnTo(outage.master)).isEqualTo("in-log");
  }

  @Test
  @Simulated
  void theBaseOfABrokenFullSyncShouldOutlastALongLoadAndThenGo() {
    SimulatedServer master = masterWithKeys("aof-retention-size 100kb");
    write(master, 100);
    rewrite(master);
    String base = "base-" + master.offset() + ".rdb";
    SimulatedServer replica = node();
    master.routeTo(replica).buffers(1 << 10);
    master.routeTo(replica).bandwidth(1 << 10);
    replica.beginToFollow(master.address());
    eventually(() -> master.infoNumber("replication", "repl_bytes_from_base") > 0);
    sleepMillis(2000);
    replica.kill();
    for (int i = 0; i < 3; i++) {
      write(master, 10);
      rewrite(master);
    }

    restartSlowly(master);
    write(master, 10);
    rewrite(master);

    assertThat(master.logDirectory().resolve(base)).exists();
    sleepMillis(GRACE_MILLIS);
    assertThat(master.logDirectory().resolve(base)).doesNotExist();
  }

  @Test
  @Simulated
  void aBaseThatItsReplicaHasLoadedShouldGetNoGrace() {
    SimulatedServer master = masterWithKeys("aof-retention-size 100kb");
    write(master, 100);
    rewrite(master);
    String base = "base-" + master.offset() + ".rdb";
    node().follow(master);

    for (int i = 0; i < 3; i++) {
      write(master, 10);
      rewrite(master);
    }

    assertThat(master.logDirectory().resolve(base)).doesNotExist();
  }
}
