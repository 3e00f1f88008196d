package dev.millrace.engine.integration.resync;

import static dev.millrace.engine.simulation.machine.SimulatedServer.NOWHERE;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.disk.Device.Operation;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a PSYNC whose offset the master must look up on a slow volume. */
@Tag("slow")
class SlowPsyncTest {
  private static final String MISSED = "*3\r\n$3\r\nSET\r\n$6\r\nmissed\r\n$1\r\nv\r\n";

  /** A master that has restarted, and so knows no boundary near {@code offset}. */
  private record ColdMaster(SimulatedServer server, String id, long offset) {
    static ColdMaster start() {
      SimulatedServer server =
          SimulatedServer.start(
              "appendonly yes",
              "repl-backlog-size 16kb",
              "auto-aof-rewrite-percentage 0",
              "aof-scrub-rate 0");
      write(server, 40);
      long offset = server.offset();
      server.client().text("SET", "missed", "v");
      write(server, 40);
      server.stop();
      server.restart();
      server.disk.device().delay(Operation.READ, Duration.ofMillis(200));
      return new ColdMaster(server, server.infoField("replication", "master_replid"), offset);
    }

    private static void write(SimulatedServer server, int values) {
      for (int i = 0; i < values; i++) {
        server.client().text("SET", "k", "v".repeat(50_000));
      }
    }

    RespClient connect() {
      RespClient replica = server.connect();
      replica.text("REPLCONF", "capa", "psync2");
      return replica;
    }

    RespClient psync(long from) {
      RespClient replica = connect();
      replica.send("PSYNC", id, from + 1);
      return replica;
    }

    long readsDuring(long millis) {
      long before = server.disk.device().count(Operation.READ);
      sleepMillis(millis);
      return server.disk.device().count(Operation.READ) - before;
    }
  }

  private static String read(RespClient from, int bytes) {
    return new String(from.readBytes(bytes), StandardCharsets.US_ASCII);
  }

  @Test
  @Simulated
  void l1_newlinesShouldPrecedeTheReplyAndNeverFollowIt() {
    ColdMaster master = ColdMaster.start();
    RespClient scanned = master.psync(master.offset);
    RespClient queued = master.psync(master.offset);

    for (RespClient replica : List.of(scanned, queued)) {
      assertThat(read(replica, 3)).isEqualTo("\n\n\n");
      assertThat(replica.nextLine()).isEqualTo("+CONTINUE " + master.id);
      assertThat(read(replica, MISSED.length())).isEqualTo(MISSED);
    }
  }

  @Test
  @Simulated
  void theMasterShouldNotReadForReplicasThatHaveLeft() {
    ColdMaster master = ColdMaster.start();
    long idleReads = master.readsDuring(20_000);
    List<RespClient> replicas = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      replicas.add(master.psync(master.offset));
    }
    assertThat(master.readsDuring(1000)).isGreaterThan(2);

    replicas.forEach(RespClient::close);

    assertThat(master.readsDuring(20_000)).isLessThanOrEqualTo(idleReads + 1);
    assertThat(master.server.infoNumber("stats", "sync_full")).isZero();
    assertThat(master.server.infoNumber("stats", "sync_partial_ok")).isZero();
  }

  @Test
  @Simulated
  void aRepeatedRequestShouldBeIgnored() {
    ColdMaster master = ColdMaster.start();
    RespClient replica = master.psync(master.offset);
    replica.send("PSYNC", "?", "-1");
    replica.send("SYNC");

    assertThat(replica.nextLine()).isEqualTo("+CONTINUE " + master.id);
    assertThat(read(replica, MISSED.length())).isEqualTo(MISSED);
  }

  @Test
  @Simulated
  void aWaitingReplicaShouldBeDisconnectedWhenItsMasterBecomesAReplica() {
    ColdMaster master = ColdMaster.start();
    RespClient replica = master.psync(master.offset);
    assertThat(read(replica, 1)).isEqualTo("\n");

    master.server.beginToFollow(SimulatedServer.start().address());

    assertThat(replica.isAtEnd()).isTrue();
  }

  @Test
  @Simulated
  void theMasterShouldStopCleanlyWhileReplicasWait() {
    ColdMaster master = ColdMaster.start();
    RespClient replica = master.psync(master.offset);
    assertThat(read(replica, 1)).isEqualTo("\n");

    master.server.stop();
  }

  @Test
  @Simulated
  void valkeysSecondPsyncOfADualChannelSyncShouldGetNoNewlines() {
    ColdMaster master = ColdMaster.start();
    RespClient second = master.server.connect();
    second.text("REPLCONF", "capa", "eof", "rdb-only", "1", "rdb-channel", "1");
    second.send("SYNC");
    String[] endOff = second.nextLine().substring("$ENDOFF:".length()).split(" ", -1);
    // Push the base's offset out of the backlog, and occupy the thread that reads the AOF.
    ColdMaster.write(master.server, 60);
    RespClient other = master.psync(master.offset);
    assertThat(read(other, 1)).isEqualTo("\n");

    RespClient first = master.connect();
    first.text("REPLCONF", "set-rdb-client-id", endOff[3]);
    first.send("PSYNC", endOff[1], Long.parseLong(endOff[0]) + 1);

    assertThat(read(other, 2)).isEqualTo("\n\n");
    assertThat(first.hasInput()).isFalse();
    assertThat(read(first, "+CONTINUE".length())).isEqualTo("+CONTINUE");
  }

  @Test
  @Simulated
  void aDemotionShouldEndAPsyncThatIsBeingLookedUp() {
    ColdMaster master = ColdMaster.start();
    master.psync(master.offset);
    sleepMillis(100);
    assertThat(master.server.client().text("CLIENT", "LIST")).contains("cmd=psync");

    master.server.beginToFollow(NOWHERE);
    sleepMillis(100);

    assertThat(master.server.client().text("CLIENT", "LIST")).doesNotContain("cmd=psync");
  }

  @Test
  @Simulated
  void aPromotionShouldEndAPsyncThatIsBeingLookedUp() {
    ColdMaster middle = ColdMaster.start();
    SimulatedServer top = SimulatedServer.start();
    top.follow(middle.server);
    top.client().text("REPLICAOF", "NO", "ONE");
    middle.server.follow(top);
    RespClient replica = middle.psync(middle.offset);
    assertThat(read(replica, 1)).isEqualTo("\n");

    middle.server.client().text("REPLICAOF", "NO", "ONE");

    assertThat(replica.isAtEnd()).isTrue();
  }
}
