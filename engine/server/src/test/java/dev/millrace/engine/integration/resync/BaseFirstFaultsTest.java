package dev.millrace.engine.integration.resync;

import static dev.millrace.engine.integration.resync.BaseFirstOutage.state;
import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.disk.Device;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import java.util.EnumSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A return with the base first survives a fault at any moment. */
@Tag("slow")
class BaseFirstFaultsTest {
  @Simulated
  @ParameterizedTest
  @EnumSource(names = {"REPLICA_KILLED", "POWER_CUT", "MASTER_KILLED", "LINK_RESET"})
  void l5_aFaultDuringSuchAStartEndsWithTheMastersDatasetAndStream(Fault fault) {
    SplittableRandom random = new SplittableRandom(fault.name().hashCode());
    for (long millis = 5; millis < 150; millis += 1 + random.nextLong(30)) {
      BaseFirstOutage outage =
          new BaseFirstOutage(
              List.of(),
              before ->
                  before
                      .master
                      .client()
                      .text("EVAL", "for i = 1, 3000 do redis.call('INCR', 'n') end", 0));
      outage.replica.stop();
      outage.replica.launch(outage.master.replicaOf(), "key-load-delay 200");
      sleepMillis(millis);
      inflict(fault, outage, random);

      eventually(() -> outage.replica.infoNumber("persistence", "loading") == 0);
      outage.replica.awaitEqual(outage.master);
      eventually(() -> state(outage.replica).equals("none"));
      outage.assertHasTheMastersStream();
      outage.replica.close();
      outage.master.close();
    }
  }

  enum Fault {
    REPLICA_KILLED,
    POWER_CUT,
    REPLICA_STOPPED,
    MASTER_KILLED,
    LINK_RESET,
    OTHER_MASTER,
    PROMOTION_IN_A_TRANSACTION,
    HUNG_DISK,
    FAILING_DISK,
    FAILING_DISK_OF_MASTER,
    AOF_OFF,
    REWRITE,
    SAVE,
    REWRITE_OF_MASTER,
    DELAY;

    /** The others may end in a new AOF, or in a full sync if they interrupt the swap itself. */
    boolean keepsHistory() {
      return !EnumSet.of(
              OTHER_MASTER,
              PROMOTION_IN_A_TRANSACTION,
              FAILING_DISK,
              FAILING_DISK_OF_MASTER,
              AOF_OFF)
          .contains(this);
    }
  }

  @Simulated
  @ParameterizedTest
  @EnumSource
  void l5_aFaultAtAnyMomentEndsWithTheMastersDataset(Fault fault) {
    SplittableRandom random = new SplittableRandom(fault.name().hashCode());
    // The moments range from the handshake to the end of the fetch.
    for (long millis = 0; millis < 300; millis += 1 + random.nextLong(1 + 2 * millis)) {
      BaseFirstOutage outage = new BaseFirstOutage();
      SimulatedServer replica = outage.replica;
      replica.routeTo(outage.master).bandwidth(5_000_000);
      replica.client().text("CONFIG", "SET", "key-load-delay", random.nextInt(2) * 500);
      replica.beginToFollow(outage.master.address());
      sleepMillis(millis);
      inflict(fault, outage, random);

      outage.master.client().text("INCR", "counter");
      replica.awaitEqual(outage.master);
      eventually(() -> state(replica).equals("none") || !fault.keepsHistory());
      assertThat(replica.log()).doesNotContain("internal error", "unexpected error");
      if (fault.keepsHistory()) {
        outage.assertHasTheMastersStream();
      }
      eventually(() -> replica.infoField("persistence", "aof_last_write_status").equals("ok"));
      replica.stop();
      replica.restart(outage.master.replicaOf());
      replica.awaitEqual(outage.master);
      replica.close();
      outage.master.close();
    }
  }

  private static void inflict(Fault fault, BaseFirstOutage outage, SplittableRandom random) {
    SimulatedServer master = outage.master;
    SimulatedServer replica = outage.replica;
    switch (fault) {
      case REPLICA_KILLED, POWER_CUT -> {
        replica.kill();
        if (fault == Fault.POWER_CUT) {
          replica.disk.cutPower(random);
        }
        replica.restart(master.replicaOf());
      }
      case REPLICA_STOPPED -> {
        replica.stop();
        replica.restart(master.replicaOf());
      }
      case MASTER_KILLED -> {
        master.kill();
        master.restart();
      }
      case LINK_RESET -> replica.routeTo(master).reset();
      case OTHER_MASTER -> {
        replica.beginToFollow(SimulatedServer.NOWHERE);
        replica.beginToFollow(master.address());
      }
      case PROMOTION_IN_A_TRANSACTION -> {
        replica.client().text("MULTI");
        replica.client().text("REPLICAOF", "NO", "ONE");
        assertThat(replica.client().text("EXEC")).isEqualTo("[OK]");
        assertThat(replica.client().text("SET", "own", 1)).isEqualTo("OK");
        replica.beginToFollow(master.address());
      }
      case HUNG_DISK -> forAWhile(replica, device -> device.hangAfter(0));
      case FAILING_DISK -> forAWhile(replica, device -> device.fail(anyOperation(random)));
      case FAILING_DISK_OF_MASTER -> {
        forAWhile(master, device -> device.fail(anyOperation(random)));
        eventually(() -> master.tryWrite("SET", "again", 1).contains("OK"));
      }
      case AOF_OFF -> replica.client().wire("CONFIG", "SET", "appendonly", "no");
      case REWRITE -> replica.client().wire("BGREWRITEAOF");
      case SAVE -> replica.client().wire("BGSAVE");
      case REWRITE_OF_MASTER -> master.client().wire("BGREWRITEAOF");
      case DELAY -> {
        replica.client().text("CONFIG", "SET", "repl-apply-delay", 1);
        sleepMillis(500);
        replica.client().text("CONFIG", "SET", "repl-apply-delay", 0);
        eventually(() -> !replica.info("replication").containsKey("repl_apply_state"));
      }
    }
  }

  private static Device.Operation anyOperation(SplittableRandom random) {
    List<Device.Operation> all = List.of(Device.Operation.values());
    return all.get(random.nextInt(all.size()));
  }

  private static void forAWhile(SimulatedServer server, Consumer<Device> fault) {
    fault.accept(server.disk.device());
    sleepMillis(3000);
    server.disk.device().repair();
  }
}
