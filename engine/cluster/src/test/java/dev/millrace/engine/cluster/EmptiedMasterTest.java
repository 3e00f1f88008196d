package dev.millrace.engine.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Route;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A master with another history and few keys is replaced only by a replica that was current. */
@Tag("slow")
class EmptiedMasterTest {
  private static final int JOBS = 30;
  private static final Duration LIMIT = Duration.ofSeconds(30);

  /** How the replica is away. */
  enum Absence {
    STOPPED,
    KILLED,
    FROZEN,
    PARTITIONED,
    CUT_FROM_MASTER,
    WRONG_PASSWORD
  }

  @FunctionalInterface
  private interface Story {
    void play(Shard shard) throws Exception;
  }

  private static void play(int masters, int nodeTimeoutSeconds, Story story) {
    long seed = Long.getLong("millrace.seed", 1);
    World.run(seed, world -> story.play(new Shard(world, masters, nodeTimeoutSeconds)));
  }

  @ParameterizedTest
  @CsvSource({"3, 15, 0", "3, 60, 45", "1, 3, 45", "2, 3, 45"})
  void aCurrentReplicaReplacesAnEmptyMasterHoweverLongTheRestartTook(
      int masters, int nodeTimeoutSeconds, int downSeconds) {
    play(
        masters,
        nodeTimeoutSeconds,
        shard -> {
          shard.master.wipe();
          shard.sleep(downSeconds);
          shard.master.start();

          shard.assertReplicaTakesOver();
        });
  }

  @Test
  void aCurrentReplicaReplacesAMasterThatReturnsWithAFewOtherKeys() {
    play(
        3,
        60,
        shard -> {
          shard.master.freeze();
          shard.sleep(20);
          shard.restartMasterFromAnotherDump();

          shard.assertReplicaTakesOver();
          assertThat(shard.logOfMaster).anyMatch(line -> line.contains("were saved to"));
        });
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 8})
  void aReplicaReplacesAnEmptyMasterAfterAPowerFailureOfAllNodes(int secondsLate) {
    play(
        3,
        15,
        shard -> {
          shard.nodes.forEach(Service::kill);
          shard.master.wipe();
          shard.sleep(3600);
          shard.nodes.subList(0, 3).forEach(Service::start);
          shard.sleep(secondsLate);
          shard.replica.start();

          shard.assertReplicaTakesOver();
        });
  }

  @ParameterizedTest
  @EnumSource
  void l5_aReplicaThatWasAwayLeavesAMasterAloneThatHasWorkedOffItsQueue(Absence absence) {
    play(
        3,
        15,
        shard -> {
          shard.leave(absence);
          shard.forgetIdsLikeRedisWithAnAof();
          shard.workOffQueue();
          shard.sleep(4);
          shard.comeBack(absence);

          shard.assertReplicaWaitsForTheOperator();
          assertThat(shard.keysOf(shard.master)).isEqualTo(1);
        });
  }

  @ParameterizedTest
  @EnumSource
  void l5_aReplicaThatWasAwayDoesNotTakeOverEvenIfItReturnsWhileTheMasterStarts(Absence absence) {
    play(
        3,
        3,
        shard -> {
          shard.leave(absence);
          shard.workOffQueue();
          shard.sleep(12);
          shard.master.wipe();
          shard.master.start();
          shard.comeBack(absence);

          shard.assertReplicaWaitsForTheOperator();
        });
  }

  @Test
  void l5_aReplicaThatWaitsForTheOperatorDoesNotReplaceAMasterThatFails() {
    play(
        3,
        3,
        shard -> {
          shard.leave(Absence.STOPPED);
          shard.forgetIdsLikeRedisWithAnAof();
          shard.workOffQueue();
          shard.comeBack(Absence.STOPPED);
          shard.assertReplicaWaitsForTheOperator();

          shard.master.kill();
          shard.sleep(12);
          shard.master.start();

          shard.assertReplicaWaitsForTheOperator();
        });
  }

  @Test
  void theOperatorChoosesTheMastersDataOrTheReplicas() {
    for (String remedy : List.of("REPLICATE", "FAILOVER")) {
      play(
          3,
          3,
          shard -> {
            shard.leave(Absence.STOPPED);
            shard.forgetIdsLikeRedisWithAnAof();
            shard.workOffQueue();
            shard.comeBack(Absence.STOPPED);
            shard.assertReplicaWaitsForTheOperator();

            if (remedy.equals("REPLICATE")) {
              shard.order(shard.replica, "CLUSTER REPLICATE " + text(shard.master, "CLUSTER MYID"));
              shard.assertReplicaFollows();
            } else {
              shard.order(shard.replica, "CLUSTER FAILOVER FORCE");
              shard.assertReplicaTakesOver();
            }
            List<String> loser =
                remedy.equals("REPLICATE") ? shard.logOfReplica : shard.logOfMaster;
            assertThat(loser).anyMatch(line -> line.contains("were saved to"));
          });
    }
  }

  @Test
  void aReplicaThatWasAwayFollowsAMasterWhoseEpochHasGrown() {
    play(
        3,
        3,
        shard -> {
          shard.leave(Absence.STOPPED);
          shard.forgetIdsLikeRedisWithAnAof();
          shard.order(shard.master, "CLUSTER BUMPEPOCH");
          shard.workOffQueue();
          shard.comeBack(Absence.STOPPED);

          shard.assertReplicaFollows();
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void l5_aGreaterEpochDoesNotEndTheWaitForTheOperator(boolean hasWrites) {
    play(
        3,
        3,
        shard -> {
          shard.leave(Absence.FROZEN);
          shard.sleep(12);
          shard.master.wipe();
          shard.master.start();
          if (hasWrites) {
            shard.order(shard.master, "SET {a}order 1");
          }
          shard.comeBack(Absence.FROZEN);
          shard.assertReplicaWaitsForTheOperator();

          shard.order(shard.master, "CLUSTER BUMPEPOCH");

          shard.assertReplicaWaitsForTheOperator();
        });
  }

  @Test
  void l5_aMasterThatHasLoadedAndWrittenNothingSucceedsNoDataWhateverItsEpoch() {
    play(
        3,
        3,
        shard -> {
          shard.leave(Absence.STOPPED);
          shard.order(shard.master, "CLUSTER BUMPEPOCH");
          shard.sleep(12);
          shard.master.wipe();
          shard.master.start();
          shard.comeBack(Absence.STOPPED);

          shard.assertReplicaWaitsForTheOperator();
        });
  }

  @Test
  void l5_aReplicaThatWasAwayDoesNotReplaceAMasterThatHasWrittenLessThanItLost() {
    play(
        3,
        3,
        shard -> {
          shard.restartMasterFromAnOlderDumpWhileReplicaIsAway();
          shard.comeBack(Absence.STOPPED);

          shard.assertReplicaWaitsForTheOperator();
          assertThat(text(shard.master, "GET {a}order")).isEqualTo("1");
        });
  }

  @Test
  void aReplicaFollowsAMasterThatHasLostOnlyPingsEvenAfterItsOwnRestart() {
    play(
        3,
        3,
        shard -> {
          shard.saveMasterForLastTime();
          shard.sleep(25);
          shard.leave(Absence.STOPPED);
          shard.master.kill();
          shard.master.start();
          shard.comeBack(Absence.STOPPED);

          shard.world.await("the sync", LIMIT, () -> Shard.isLinkUp(shard.replica));
          assertThat(shard.logOfReplica).noneMatch(line -> line.contains("refusing to sync"));
        });
  }

  @Test
  void noNodeOffersADelayedReplicaToClients() {
    play(
        3,
        3,
        shard -> {
          String address = shard.replica.host.address();
          for (int delay : List.of(3600, 0)) {
            shard.order(shard.replica, "CONFIG SET repl-apply-delay " + delay);
            shard.sleep(5);
            for (Service node : shard.nodes) {
              assertThat(node.call("CLUSTER", "SLOTS").toString().contains(address))
                  .as("%s offers a replica with a delay of %d s", node, delay)
                  .isEqualTo(delay == 0);
            }
          }
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplicaThatIsLoadingShowsItsRoleEvenIfItLacksItsMastersAddress(boolean lacksAddress) {
    play(
        3,
        3,
        shard -> {
          shard.order(shard.replica, "CONFIG SET key-load-delay 200000");
          shard.order(shard.replica, "CONFIG REWRITE");
          shard.leave(Absence.STOPPED);
          if (lacksAddress) {
            shard.eraseMastersAddress();
          }
          shard.replica.start();
          shard.sleep(2);

          assertThat(shard.replica.call("INFO").toString())
              .contains("\nloading:1", "\nrole:slave", "\nmaster_link_status:down");
          assertThat(shard.replica.call("CLUSTER", "SHARDS").toString())
              .containsPattern(
                  Pattern.quote(shard.replica.host.address())
                      + "((?!health).)*health[^,]*, [^,]*loading");
          shard.world.await("the sync", LIMIT, () -> Shard.isLinkUp(shard.replica));
        });
  }

  @Test
  void aReplicaThatMovesToAnotherShardSavesNothing() {
    play(
        3,
        3,
        shard -> {
          Service other = shard.nodes.get(1);
          shard.order(shard.replica, "CLUSTER REPLICATE " + text(other, "CLUSTER MYID"));
          shard.world.await("the full sync", LIMIT, () -> shard.keysOf(shard.replica) == 0);

          assertThat(shard.logOfReplica).noneMatch(line -> line.contains("were saved to"));
        });
  }

  private static String text(Service node, String command) {
    return node.isReady() && node.call(command.split(" ")) instanceof Reply.Text(String text)
        ? text
        : "";
  }

  /** A master with a queue of jobs and its replica, beside other masters. */
  private static final class Shard {
    final World world;
    final List<Service> nodes = new ArrayList<>();
    final Service master;
    final Service replica;
    final List<String> logOfMaster = new ArrayList<>();
    final List<String> logOfReplica = new ArrayList<>();

    Shard(World world, int masters, int nodeTimeoutSeconds) throws Exception {
      this.world = world;
      List<String> directives =
          List.of(
              "cluster-enabled yes",
              "cluster-config-file /etc/nodes.conf",
              "cluster-node-timeout " + nodeTimeoutSeconds * 1000,
              "cluster-allow-replica-migration no",
              "enable-debug-command yes");
      for (int i = 0; i <= masters; i++) {
        nodes.add(new Service(world, "n" + i, Mode.STANDALONE, directives));
        nodes.getLast().start();
      }
      master = nodes.getFirst();
      replica = nodes.getLast();
      master.onLogLine(logOfMaster::add);
      replica.onLogLine(logOfReplica::add);
      form(masters);
      for (int job = 0; job < JOBS; job++) {
        order(master, "SET {a}job:" + job + " 1");
      }
      world.await("the sync", LIMIT, () -> keysOf(replica) == JOBS);
      sleep(5);
    }

    private void form(int masters) throws Exception {
      order(master, "CLUSTER ADDSLOTSRANGE " + (masters - 1) + " 16383");
      for (int i = 0; i < masters; i++) {
        order(nodes.get(i), "CLUSTER SET-CONFIG-EPOCH " + (i + 1));
        if (i > 0) {
          order(nodes.get(i), "CLUSTER ADDSLOTS " + (i - 1));
        }
      }
      for (int i = 0; i < nodes.size(); i++) {
        for (Service other : nodes.subList(0, i)) {
          order(nodes.get(i), "CLUSTER MEET " + other.host.address() + " " + Host.PORT);
        }
      }
      order(replica, "CLUSTER REPLICATE " + text(master, "CLUSTER MYID"));
    }

    void order(Service node, String command) throws Exception {
      world.await(
          node + " accepts " + command,
          LIMIT,
          () -> node.isReady() && !(node.call(command.split(" ")) instanceof Reply.Failure));
    }

    void sleep(int seconds) {
      world.sleep(Duration.ofSeconds(seconds));
    }

    long keysOf(Service node) {
      return node.isReady() && node.call("DBSIZE") instanceof Reply.Number(long keys) ? keys : -1;
    }

    void workOffQueue() throws Exception {
      for (int job = 0; job < JOBS; job++) {
        order(master, "DEL {a}job:" + job);
      }
      order(master, "SET {a}order 1");
    }

    void forgetIdsLikeRedisWithAnAof() throws Exception {
      order(master, "DEBUG CHANGE-REPL-ID");
    }

    void restartMasterFromAnotherDump() throws Exception {
      Service other = new Service(world, "other", Mode.STANDALONE, List.of());
      other.start();
      order(other, "SET {a}other 1");
      order(other, "SAVE");
      master.wipe();
      try (FileSystem from = other.disk.mount();
          FileSystem to = master.disk.mount()) {
        Files.write(
            to.getPath("/data/dump.rdb"), Files.readAllBytes(from.getPath("/data/dump.rdb")));
      }
      master.start();
    }

    void saveMasterForLastTime() throws Exception {
      master.call("CONFIG", "SET", "appendonly", "no", "save", "3600 1");
      order(master, "CONFIG REWRITE");
      order(master, "SAVE");
    }

    /** The master then writes less than it has lost, and so stays behind the replica. */
    void restartMasterFromAnOlderDumpWhileReplicaIsAway() throws Exception {
      saveMasterForLastTime();
      order(master, "SET {a}job:0 " + "x".repeat(500));
      sleep(1);
      leave(Absence.STOPPED);
      master.kill();
      master.start();
      order(master, "SET {a}order 1");
      sleep(12);
    }

    void eraseMastersAddress() throws Exception {
      try (FileSystem files = replica.disk.mount()) {
        Path file = files.getPath("/etc/nodes.conf");
        String address = Pattern.quote(" " + master.host.address()) + ":\\d+@\\d+(\\S* master)";
        Files.writeString(file, Files.readString(file).replaceFirst(address, " :0@0$1,noaddr"));
      }
    }

    void leave(Absence absence) throws Exception {
      switch (absence) {
        case STOPPED -> {
          replica.terminate();
          world.await("the exit", LIMIT, () -> !replica.isRunning());
        }
        case KILLED -> replica.kill();
        case FROZEN -> replica.freeze();
        case PARTITIONED -> routesOfReplica().forEach(Route::stall);
        case CUT_FROM_MASTER -> routesOfReplica().getFirst().stall();
        case WRONG_PASSWORD -> order(replica, "CONFIG SET masteruser nobody masterauth wrong");
      }
      order(master, "CLIENT KILL TYPE replica");
    }

    void comeBack(Absence absence) {
      switch (absence) {
        case STOPPED, KILLED -> replica.start();
        case FROZEN -> replica.thaw();
        case PARTITIONED, CUT_FROM_MASTER -> routesOfReplica().forEach(Route::resume);
        case WRONG_PASSWORD -> replica.call("CONFIG", "SET", "masteruser", "", "masterauth", "");
      }
    }

    private List<Route> routesOfReplica() {
      return nodes.stream()
          .filter(node -> node != replica)
          .map(node -> world.route(replica.host, node.host))
          .toList();
    }

    void assertReplicaTakesOver() throws Exception {
      world.await("the takeover", LIMIT, () -> isLinkUp(master) && keysOf(master) == JOBS);
      assertThat(text(replica, "INFO replication")).contains("role:master");
    }

    void assertReplicaFollows() throws Exception {
      world.await("the sync", LIMIT, () -> isLinkUp(replica) && keysOf(replica) == 1);
      assertThat(text(master, "INFO replication")).contains("role:master");
    }

    void assertReplicaWaitsForTheOperator() {
      sleep(8);
      assertThat(text(master, "INFO replication")).contains("role:master");
      assertThat(logOfMaster).noneMatch(line -> line.contains("Manual failover requested"));
      assertThat(keysOf(replica)).isEqualTo(JOBS);
      assertThat(text(replica, "CLUSTER INFO"))
          .contains("cluster_fault:", "CLUSTER FAILOVER FORCE", "CLUSTER REPLICATE");
    }

    private static boolean isLinkUp(Service node) {
      return text(node, "INFO replication").contains("master_link_status:up");
    }
  }
}
