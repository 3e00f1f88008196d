package dev.millrace.engine.consensus.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.simulation.life.Operator;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A master and its replica, which ran without voters, are restarted as the nodes of a group. */
class ExistingServersTest {
  private static final String LIBRARY =
      "#!lua name=jobs\nredis.register_function('count', function() return 7 end)";

  private interface Script {
    void play(Pair pair) throws Exception;
  }

  private static void play(Script script) {
    World.run(Long.getLong("millrace.seed", 1), world -> script.play(new Pair(world)));
  }

  @Test
  void l5_aMasterWithoutKeysShouldNotGetBackTheKeysThatItHasDeleted() {
    play(pair -> {
      pair.operator.order(pair.master, "SET job 1");
      pair.replicateAndStopReplica();
      pair.operator.order(pair.master, "DEL job");
      pair.convertReplicaFirst();
      assertThat(pair.takeOverAndRun("EXISTS", "job")).isEqualTo(new Reply.Number(0));
    });
  }

  @Test
  void l5_aMasterWithoutKeysShouldKeepItsFunctions() {
    play(pair -> {
      pair.master.call("FUNCTION", "LOAD", LIBRARY);
      pair.convertReplicaFirst();
      assertThat(pair.awaitMasterAndRun("FCALL", "count", "0")).isEqualTo(new Reply.Number(7));
    });
  }

  @Test
  void l5_aMasterShouldKeepTheKeysThatItsReplicaLacks() {
    play(pair -> {
      pair.operator.order(pair.master, "SET job 1");
      pair.replicateAndStopReplica();
      pair.operator.order(pair.master, "SET order 1");
      pair.convertReplicaFirst();
      assertThat(pair.takeOverAndRun("EXISTS", "order")).isEqualTo(new Reply.Number(1));
    });
  }

  @Test
  void l5_aMasterShouldNotPassForEmptyWhileItLoads() {
    play(pair -> {
      for (int i = 0; i < 300; i++) {
        pair.operator.order(pair.master, "SET job " + "x".repeat(1000));
        pair.operator.order(pair.master, "DEL job");
      }
      pair.operator.order(pair.master, "SET order 1");
      pair.convertReplicaFirst("key-load-delay 5000", "loading-process-events-interval-bytes 1024");
      assertThat(pair.awaitMasterAndRun("EXISTS", "order")).isEqualTo(new Reply.Number(1));
    });
  }

  @Test
  void l5_anEmptyNodeThatHasAcknowledgedAWriteShouldKeepItsGroup() {
    play(pair -> {
      pair.operator.order(pair.master, "SET order 1");
      pair.meanwhile = "SET job 1";
      pair.convertReplicaFirst();
      assertThat(pair.replica.call("EXISTS", "job")).isEqualTo(new Reply.Number(1));
      assertThat(pair.takeOverAndRun("EXISTS", "order")).isEqualTo(new Reply.Number(1));
    });
  }

  @Test
  void aReplicaWithoutKeysShouldJoinItsMaster() {
    play(pair -> {
      pair.operator.order(pair.master, "SET job 1");
      pair.operator.order(pair.master, "DEL job");
      pair.replicateAndStopReplica();
      pair.convert(pair.master, pair.replica);
      pair.operator.await(
          "both are in sync", () -> pair.voters.agreesOn(pair.master, List.of(pair.replica)));
    });
  }

  private static final class Pair {
    final Operator operator;
    final SimulatedVoters voters;
    final Service master;
    final Service replica;

    /** What a client sends to the first node before the second one starts. */
    String meanwhile = "DBSIZE";

    Pair(World world) throws Exception {
      operator = new Operator(world);
      voters = new SimulatedVoters(world);
      master = new Service(world, "master", Mode.STANDALONE, List.of("databases 1"));
      replica = new Service(world, "replica", Mode.STANDALONE, List.of("databases 1"));
      master.start();
      operator.order(master, "DBSIZE");
    }

    void replicateAndStopReplica() throws Exception {
      replica.start();
      operator.attach(replica, master);
      operator.await("the link is up", () -> Operator.info(replica, "replication").isLinkUp());
      operator.world().sleep(Duration.ofSeconds(1));
      stop(replica);
    }

    void convertReplicaFirst(String... more) throws Exception {
      convert(replica, master, more);
    }

    void convert(Service first, Service second, String... more) throws Exception {
      stop(master);
      first.configure(voters.directives());
      second.configure(Stream.concat(voters.directives().stream(), Stream.of(more)).toList());
      first.start();
      voters.create(first);
      operator.order(first, meanwhile);
      second.start();
      voters.add(second, first);
      operator.world().sleep(Duration.ofSeconds(10));
    }

    /** Applies the manual's remedy on the former master. */
    Reply takeOverAndRun(String... command) throws Exception {
      operator.order(master, "MILLRACE CONSENSUS TAKEOVER FORCE");
      return awaitMasterAndRun(command);
    }

    Reply awaitMasterAndRun(String... command) throws Exception {
      operator.await("both are in sync", () -> voters.agreesOn(master, List.of(replica)));
      return master.call(command);
    }

    private void stop(Service server) throws Exception {
      server.terminate();
      operator.await(server + " exits", () -> !server.isRunning());
    }
  }
}
