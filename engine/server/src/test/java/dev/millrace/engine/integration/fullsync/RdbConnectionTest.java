package dev.millrace.engine.integration.fullsync;

import static dev.millrace.engine.simulation.machine.SimulatedServer.NOWHERE;
import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.integration.Outage;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when a master ends the two connections of a full sync, whose replica is scripted. */
@Tag("slow")
class RdbConnectionTest {
  /** A Redis 8 replica that has been asked to open its second connection. */
  private record Offered(SimulatedServer master, RespClient main, String id) {
    static Offered by(SimulatedServer master) {
      RespClient main = master.connect();
      main.text("REPLCONF", "capa", "eof", "capa", "psync2", "capa", "rdb-channel-repl");
      String reply = main.text("PSYNC", "?", -1);
      assertThat(reply).startsWith("RDBCHANNELSYNC ");
      return new Offered(master, main, reply.substring(reply.indexOf(' ') + 1));
    }

    RespClient openChannel() {
      RespClient channel = master.connect();
      assertThat(channel.text("REPLCONF", "capa", "eof", "rdb-channel", 1, "main-ch-client-id", id))
          .isEqualTo("OK");
      return channel;
    }
  }

  /** Its base is larger than a socket's buffer. */
  private static SimulatedServer server(String... directives) {
    SimulatedServer server = SimulatedServer.start(directives);
    server.client().text("CONFIG", "SET", "rdbcompression", "no");
    server.client().text("SETRANGE", "zeros", 2 << 20, "x");
    return server;
  }

  private static long replicas(SimulatedServer master) {
    return master.infoNumber("replication", "connected_slaves");
  }

  @Test
  @Simulated
  void aReplicaShouldHaveTheWholeTimeoutToOpenItsSecondConnection() {
    SimulatedServer master = server("repl-timeout 5");
    sleepMillis(10_000);

    Offered.by(master);

    sleepMillis(4000);
    assertThat(replicas(master)).isOne();
    eventually(() -> replicas(master) == 0);
  }

  @Test
  @Simulated
  void keepalivesOnTheMainConnectionShouldKeepAnUnreadBaseFromTimingOut() {
    SimulatedServer master = server("repl-timeout 3");
    Outage.rewrite(master);
    Offered replica = Offered.by(master);
    replica.openChannel().send("PSYNC", "?", -1);

    for (int second = 0; second < 10; second++) {
      replica.main.sendRaw(new byte[] {'\n'});
      sleepMillis(1000);
    }

    assertThat(master.log()).doesNotContain("neither read nor sent");
    eventually(() -> master.log().contains("neither read nor sent"));
  }

  @Test
  @Simulated
  void losingTheSecondConnectionBeforeItsBaseShouldEndTheFirst() {
    SimulatedServer master = server();

    Offered.by(master).openChannel().close();

    sleepMillis(100);
    assertThat(replicas(master)).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"NO ONE", NOWHERE + " 6379"})
  @Simulated
  void l5_aPromotionOrANewMasterShouldEndTheTransferOfABase(String next) {
    SimulatedServer middle = SimulatedServer.start("rdbcompression no");
    middle.follow(server());
    RespClient tool = middle.connect();
    tool.text("REPLCONF", "rdb-only", 1);
    assertThat(tool.text("PSYNC", "?", -1)).startsWith("FULLRESYNC");
    sleepMillis(1000);
    assertThat(middle.client().text("CLIENT", "LIST")).contains("cmd=psync");

    middle.client().text((Object[]) ("REPLICAOF " + next).split(" ", -1));

    sleepMillis(1000);
    assertThat(middle.client().text("CLIENT", "LIST")).doesNotContain("cmd=psync");
  }

  @Test
  @Simulated
  void aDemotionShouldEndAFullSyncThatHasNotBegun() {
    SimulatedServer master = server();
    Offered.by(master);

    master.beginToFollow(NOWHERE);

    sleepMillis(100);
    assertThat(replicas(master)).isZero();
  }
}
