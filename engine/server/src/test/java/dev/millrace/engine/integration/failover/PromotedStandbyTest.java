package dev.millrace.engine.integration.failover;

import static dev.millrace.engine.simulation.machine.SimulatedServer.NOWHERE;
import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.disk.Device;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which servers refuse a Sentinel's demotion, and for how long. */
@Tag("slow")
class PromotedStandbyTest {
  private static final String STOCK_NAME = "sentinel-0a1b2c3d-cmd";

  private static SimulatedServer standby(String... directives) {
    SimulatedServer standby = SimulatedServer.start(directives);
    standby.client().text("CONFIG", "SET", "replica-priority", 0);
    standby.beginToFollow(NOWHERE);
    return standby;
  }

  private static SimulatedServer promoted(String... directives) {
    SimulatedServer standby = standby(directives);
    assertThat(standby.client().text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
    return standby;
  }

  /** Sends a Sentinel's transaction, and returns the reply to its EXEC. */
  private static String reconfigure(SimulatedServer server, String name, String host, Object port) {
    try (RespClient sentinel = server.connect()) {
      sentinel.text("CLIENT", "SETNAME", name);
      queue(sentinel, host, port);
      return sentinel.wire("EXEC");
    }
  }

  private static void queue(RespClient sentinel, String host, Object port) {
    sentinel.text("MULTI");
    sentinel.text("SLAVEOF", host, port);
    sentinel.text("CONFIG", "REWRITE");
    sentinel.text("CLIENT", "KILL", "TYPE", "normal");
    sentinel.text("CLIENT", "KILL", "TYPE", "pubsub");
  }

  private static void assertRefuses(SimulatedServer server) {
    assertThat(reconfigure(server, STOCK_NAME, NOWHERE, 6379))
        .startsWith("-EXECABORT")
        .contains("promoted by hand");
    assertThat(server.info("replication")).containsEntry("role", "master");
  }

  private static void assertObeys(SimulatedServer server) {
    assertThat(reconfigure(server, STOCK_NAME, NOWHERE, 6379)).startsWith("*4\r\n+OK");
  }

  private static void hello(SimulatedServer server, String host, int port) {
    String hello = "10.0.8.8,26379," + "a".repeat(40) + ",3,main," + host + "," + port + ",3";
    server.client().text("PUBLISH", "__sentinel__:hello", hello);
  }

  @ParameterizedTest
  @ValueSource(strings = {STOCK_NAME, "sentinel-0a1b2c3d-millrace-cmd", ""})
  @Simulated
  void l5_aSentinelsWholeTransactionIsRefusedAndReported(String name) {
    SimulatedServer standby = promoted();
    assertThat(standby.info("replication"))
        .containsEntry("promoted_by_hand", "1")
        .containsEntry("two_masters", "0");

    for (int i = 0; i < 2; i++) {
      assertThat(reconfigure(standby, name, NOWHERE, 6379)).startsWith("-EXECABORT");
    }

    assertThat(standby.client().text("SET", "on the same connection", 1)).isEqualTo("OK");
    assertThat(standby.info("replication"))
        .containsEntry("refused_demotions", "2")
        .containsEntry("two_masters", "1")
        .containsEntry("other_master", NOWHERE + ":6379");
    assertThat(standby.log()).containsOnlyOnce("There are two masters");
    sleepMillis(61_000);
    assertThat(standby.info("replication"))
        .containsEntry("two_masters", "0")
        .doesNotContainKey("other_master");
    assertRefuses(standby);
  }

  @Test
  @Simulated
  void aSentinelIsRefusedOutsideATransactionToo() {
    SimulatedServer standby = promoted();
    standby.client().text("CLIENT", "SETNAME", STOCK_NAME);

    assertThat(standby.client().wire("REPLICAOF", "a\r\nrole:slave", 1)).startsWith("-ERR this");
    assertThat(standby.info("replication"))
        .containsEntry("role", "master")
        .containsEntry("other_master", "a??role:slave:1");
  }

  @Test
  @Simulated
  void aTransactionThatWasQueuedBeforeThePromotionIsRefused() {
    SimulatedServer standby = standby();
    try (RespClient sentinel = standby.connect()) {
      queue(sentinel, NOWHERE, 6380);
      standby.client().text("REPLICAOF", "NO", "ONE");

      assertThat(sentinel.wire("EXEC")).startsWith("-EXECABORT");
      assertThat(sentinel.text("PING")).isEqualTo("PONG");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"appendonly yes", "appendonly no"})
  @Simulated
  void l5_theProtectionIsOnDiskBeforeTheReplyAndOutlivesThePriority(String aof) {
    SimulatedServer standby = standby(aof, "save 3600 1");
    standby.disk.device().delayFsyncs(Duration.ofMillis(300));
    assertThat(standby.client().text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");

    for (int restarts = 0; restarts < 2; restarts++) {
      standby.kill();
      standby.disk.cutPower(new SplittableRandom(restarts));
      standby.restart("replica-priority 100");
      assertRefuses(standby);
    }
  }

  @Test
  @Simulated
  void aDiskThatFailsDelaysNeitherThePromotionNorTheProtection() {
    SimulatedServer standby = standby("appendonly no", "save 3600 1");
    standby.disk.device().fail(Device.Operation.CREATE);

    assertThat(standby.client().wire("REPLICAOF", "NO", "ONE"))
        .startsWith("-ERR this server is a master now");
    assertRefuses(standby);
    standby.disk.device().repair();
    assertThat(standby.client().text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
    standby.kill();
    standby.restart();
    assertRefuses(standby);
  }

  @Test
  @Simulated
  void aServerWithoutPersistenceNeedsNoDisk() {
    SimulatedServer standby = standby("appendonly no", "save \"\"");
    standby.disk.device().fail(Device.Operation.CREATE);

    assertThat(standby.client().text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
    assertRefuses(standby);
  }

  @Test
  @Simulated
  void aServerWithoutAnAofLeavesTheFileOfANeighbourAlone() throws Exception {
    SimulatedServer server = SimulatedServer.start("appendonly no", "save 3600 1");
    server.stop();
    Path file = server.directory().resolve("appendonlydir.promoted");
    Files.writeString(file, "port 6380 tls-port 0\n");
    server.restart();

    assertObeys(server);
    sleepMillis(1000);
    assertThat(file).exists();
  }

  @Test
  @Simulated
  void serversThatNoOperatorHasPromotedWithPriorityZeroObey() {
    assertObeys(SimulatedServer.start("replica-priority 0"));

    SimulatedServer strayed = standby("replica-priority 0");
    strayed.kill();
    strayed.restart();
    assertObeys(strayed);

    SimulatedServer ordinary = SimulatedServer.start();
    ordinary.beginToFollow(NOWHERE);
    ordinary.client().text("REPLICAOF", "NO", "ONE");
    assertObeys(ordinary);

    SimulatedServer elected = standby();
    reconfigure(elected, STOCK_NAME, "NO", "ONE");
    assertObeys(elected);
  }

  @Test
  @Simulated
  void theOperatorsReplicaofEndsItForGoodAlsoInATransaction() {
    SimulatedServer standby = promoted("replica-priority 0");
    standby.client().text("MULTI");
    standby.client().text("REPLICAOF", NOWHERE, 6379);

    assertThat(standby.client().text("EXEC")).isEqualTo("[OK]");
    standby.stop();
    standby.restart();
    assertObeys(standby);
    standby.stop();
    standby.restart("replicaof " + NOWHERE + " 6379");
  }

  @ParameterizedTest
  @ValueSource(strings = {"appendonly yes", "appendonly no"})
  @Simulated
  void l5_aStartWithTheOldReplicaofIsRefusedUntilTheOperatorChooses(String aof) throws Exception {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer standby = standby(aof, "save 3600 1");
    standby.follow(master);
    standby.client().text("REPLICAOF", "NO", "ONE");
    standby.client().text("SET", "new", "write");
    standby.stop();
    Path mark = standby.directory().resolve("appendonlydir.promoted");

    assertThat(standby.refusedRestart(master.replicaOf()))
        .contains("was promoted by hand", "remove replicaof", "delete " + mark);
    standby.restart();
    assertThat(standby.client().text("GET", "new")).isEqualTo("write");
    assertRefuses(standby);

    standby.stop();
    Files.delete(mark);
    standby.restart(master.replicaOf());
    standby.awaitEqual(master);
  }

  @ParameterizedTest
  @ValueSource(strings = {"appendonly yes", "appendonly no"})
  @Simulated
  void l5_underSentinelsTheOldReplicaofIsRefusedUntilOneHasDemotedTheServer(String aof) {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer standby = standby(aof, "save 3600 1");
    standby.follow(master);
    standby.client().text("REPLICAOF", "NO", "ONE");
    sleepMillis(6000);
    hello(standby, standby.address(), 6379);
    standby.client().text("SET", "new", "write");

    for (int restarts = 0; restarts < 2; restarts++) {
      standby.stop();
      assertThat(standby.refusedRestart(master.replicaOf())).contains("was promoted by hand");
      standby.restart();
      assertThat(standby.client().text("GET", "new")).isEqualTo("write");
    }

    assertObeys(standby);
    sleepMillis(1000);
    standby.kill();
    standby.restart(master.replicaOf());
    standby.awaitEqual(master);
  }

  @Test
  @Simulated
  void replicaofNoOneProtectsAMonitoredServerAgain() {
    SimulatedServer standby = promoted();
    sleepMillis(6000);
    hello(standby, standby.address(), 6379);
    assertThat(standby.client().text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");

    standby.kill();
    standby.restart();
    assertRefuses(standby);
  }

  @Test
  @Simulated
  void aStartAsAReplicaEndsItIfTheDataIsGone() throws Exception {
    SimulatedServer standby = promoted();
    standby.stop();
    Files.move(standby.logDirectory(), standby.directory().resolve("away"));
    standby.restart("replicaof " + NOWHERE + " 6380");

    assertObeys(standby);
    eventually(() -> !Files.exists(standby.directory().resolve("appendonlydir.promoted")));
  }

  @Test
  @Simulated
  void onAMasterReplicaofNoOneAppliesTheCurrentPriority() {
    SimulatedServer server = SimulatedServer.start("replica-priority 0");
    server.client().text("REPLICAOF", "NO", "ONE");
    server.client().text("CONFIG", "SET", "replica-priority", 100);
    assertRefuses(server);

    server.client().text("REPLICAOF", "NO", "ONE");
    assertObeys(server);
  }

  @Test
  @Simulated
  void aFailoverToTheStandbyBeginsItAndOneFromItEndsIt() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer standby = standby();
    standby.follow(master);
    master.client().text("FAILOVER", "TO", standby.address(), standby.port());
    eventually(() -> master.log().contains("FAILOVER completed"));
    master.awaitOffset(standby);
    assertRefuses(standby);

    master.routeTo(standby).stall();
    standby.client().text("SET", "late", 1);
    standby.client().text("FAILOVER", "TO", master.address(), master.port(), "TIMEOUT", 100);
    eventually(() -> standby.log().contains("FAILOVER aborted"));
    assertRefuses(standby);

    master.routeTo(standby).resume();
    standby.client().text("FAILOVER", "TO", master.address(), master.port());
    eventually(() -> standby.log().contains("FAILOVER completed"));
    assertObeys(standby);
    sleepMillis(1000);
    standby.kill();
    standby.restart(master.replicaOf());
    standby.awaitEqual(master);
  }

  @Test
  @Simulated
  void l5_aFailoverWhoseReplyIsLostLeavesOneMaster() {
    SimulatedServer standby = promoted();
    SimulatedServer target = SimulatedServer.start();
    target.follow(standby);
    standby.client().text("SET", "key", 1);
    standby.routeTo(target).delay(Duration.ofMillis(300));
    standby.client().text("FAILOVER", "TO", target.address(), target.port());
    eventually(() -> target.log().contains("MASTER MODE enabled"));
    standby.routeTo(target).reset();

    eventually(() -> standby.infoField("replication", "master_failover_state").startsWith("no-"));
    assertThat(standby.info("replication")).containsEntry("role", "slave");
    standby.awaitEqual(target);
    String id = target.infoField("replication", "master_replid2");
    long next = target.infoNumber("replication", "second_repl_offset");
    assertThat(target.client().wire("PSYNC", id, next + 1, "FAILOVER"))
        .contains("can't be sent to a master");
  }

  @Test
  @Simulated
  void l5_aHelloDuringTheLoadDoesNotEndIt() {
    SimulatedServer standby = promoted("appendonly no", "save 3600 1");
    standby.client().text("DEBUG", "POPULATE", 1000);
    standby.stop();
    standby.launch("key-load-delay 10000", "loading-process-events-interval-bytes 1024");
    sleepMillis(2000);
    hello(standby, standby.address(), 6379);

    assertThat(standby.info("persistence")).containsEntry("loading", "1");
    assertThat(standby.info("replication")).containsEntry("promoted_by_hand", "1");
  }

  @Test
  @Simulated
  void l5_itEndsOnlyOnceAllSentinelsMonitorTheServerAsTheMaster() {
    SimulatedServer standby = promoted();
    for (int i = 0; i < 10; i++) {
      hello(standby, NOWHERE, 6379);
      sleepMillis(2000);
      hello(standby, standby.address(), 6379);
    }
    assertThat(standby.info("replication")).containsEntry("promoted_by_hand", "1");
    standby.kill();
    standby.restart();
    hello(standby, standby.address(), 6379);
    assertRefuses(standby);

    sleepMillis(6000);
    hello(standby, standby.address(), 6379);
    assertThat(standby.info("replication")).containsEntry("two_masters", "0");
    sleepMillis(1000);
    standby.kill();
    standby.restart();
    assertObeys(standby);
  }

  @ParameterizedTest
  @CsvSource({
    "standby.example, STANDBY.example, 7000, 0",
    "2001:db8::1, 2001:db8:0:0:0:0:0:1, 6379, 0",
    "standby.example, standby.example, 7001, 1",
    "standby.example, '', 6379, 1"
  })
  @Simulated
  void aHelloMayNameTheAnnouncedAddress(String announced, String host, int port, String after) {
    SimulatedServer standby =
        promoted("replica-announce-ip " + announced, "replica-announce-port 7000");
    sleepMillis(6000);
    standby.client().text("PUBLISH", "__sentinel__:hello", "no hello");
    hello(standby, host, port);

    assertThat(standby.info("replication")).containsEntry("promoted_by_hand", after);
  }
}
