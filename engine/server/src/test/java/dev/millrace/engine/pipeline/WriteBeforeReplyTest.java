package dev.millrace.engine.pipeline;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.disk.Device.Operation;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that by default a write is acknowledged only once it is in the AOF. */
class WriteBeforeReplyTest {
  private static final long BEYOND_THE_DEADLINE_MILLIS = 23_000;

  private static SimulatedServer start(String... directives) {
    SimulatedServer server = SimulatedServer.start(directives);
    server.client().call("SET", "k", "before");
    sleepMillis(2000);
    return server;
  }

  private static RespClient sent(SimulatedServer server, String inlineCommands) {
    RespClient client = server.connect();
    client.sendRaw(
        (inlineCommands.replace(";", "\r\n") + "\r\n").getBytes(StandardCharsets.US_ASCII));
    sleepMillis(100);
    return client;
  }

  private static long crashSafe(SimulatedServer server) {
    return server.infoNumber("persistence", "aof_crash_safe");
  }

  @Test
  @Simulated
  void anAcknowledgedWriteShouldSurviveAKillWithoutAnFsync() {
    SimulatedServer server = start();
    server.disk.device().delayFsyncs(Duration.ofMinutes(1));
    server.disk.device().delay(Operation.WRITE, Duration.ofMillis(5));
    for (int i = 0; i < 20; i++) {
      server.client().call("INCR", "n");
    }
    server.kill();
    server.disk.device().repair();
    server.restart();

    assertThat(server.client().text("GET", "n")).isEqualTo("20");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SET k v;ECHO behind",
        "MULTI;DEL k;EXEC",
        "EVAL \"return redis.call('del', 'k')\" 0",
        "CLIENT REPLY OFF;SET k v;CLIENT REPLY ON",
        "FLUSHDB"
      })
  @Simulated
  void aHungDiskShouldHoldEveryReplyThatFollowsAWrite(String commands) {
    SimulatedServer server = start();
    server.disk.device().hangAfter(0);

    RespClient writer = sent(server, commands);
    sleepMillis(5000);
    assertThat(writer.hasInput()).isFalse();

    server.disk.device().repair();
    sleepMillis(100);
    assertThat(writer.hasInput()).isTrue();
  }

  @Test
  @Simulated
  void aRetryThatChangesNothingShouldWaitForTheFirstAttempt() {
    SimulatedServer server = start();
    server.disk.device().hangAfter(0);
    sent(server, "SADD set member").close();

    RespClient retry = sent(server, "SADD set member");

    assertThat(retry.hasInput()).isFalse();
    server.disk.device().repair();
    assertThat(retry.readWire()).isEqualTo(":0\r\n");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "GET expired",
        "PUBLISH channel message",
        "EVAL_RO \"return redis.call('get', KEYS[1])\" 1 expired",
        "EVAL \"return redis.call('get', KEYS[1])\" 1 expired",
        "MULTI;GET expired;EXEC",
        "PFCOUNT visitors",
        "PING"
      })
  @Simulated
  void aHungDiskShouldNotHoldACommandThatWritesNoData(String command) {
    SimulatedServer server = start("enable-debug-command yes");
    SimulatedServer.start().follow(server);
    server.client().call("DEBUG", "SET-ACTIVE-EXPIRE", 0);
    server.client().call("PFADD", "visitors", "a");
    server.client().call("SET", "expired", "v", "PX", 1);
    server.disk.device().hangAfter(0);
    RespClient writer = sent(server, "SET k v");
    long offset = server.offset();

    assertThat(sent(server, command).hasInput()).isTrue();

    assertThat(server.offset() > offset)
        .as("the stream has grown")
        .isEqualTo(!command.equals("PING"));
    assertThat(writer.hasInput()).isFalse();
    server.disk.device().repair();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"ECHO first;BLPOP queue 1", "SET own v;XREAD BLOCK 1000 STREAMS events 0"})
  @Simulated
  void aBlockedCommandShouldTimeOutWithoutWaitingForTheWritesOfOthers(String commands) {
    SimulatedServer server = start();
    RespClient worker = sent(server, commands);
    worker.read();
    server.disk.device().hangAfter(0);
    sent(server, "SET k v");

    sleepMillis(1500);

    assertThat(worker.hasInput()).isTrue();
    server.disk.device().repair();
  }

  @Test
  @Simulated
  void aBlockedPopShouldWaitForItsWrite() {
    SimulatedServer server = start();
    RespClient worker = sent(server, "BLPOP queue 0");
    server.disk.device().hangAfter(0);

    sent(server, "RPUSH queue job");

    assertThat(worker.hasInput()).isFalse();
    server.disk.device().repair();
    assertThat(worker.readWire()).contains("job");
  }

  @Test
  @Simulated
  void aShutdownShouldAcknowledgeTheWriteThatASlowDiskIsTaking() {
    SimulatedServer server = start();
    server.disk.device().delay(Operation.WRITE, Duration.ofMillis(500));
    RespClient writer = sent(server, "SET k v");

    sent(server, "SHUTDOWN NOSAVE");

    assertThat(writer.readWire()).isEqualTo("+OK\r\n");
    server.disk.device().repair();
    server.awaitCleanExit();
  }

  @ParameterizedTest
  @ValueSource(strings = {"aof-write-before-reply no", "appendonly no"})
  @Simulated
  void aHungDiskShouldNotHoldAWriteIfTheOperatorSaysSo(String directive) {
    SimulatedServer master = start(directive);
    SimulatedServer.start().follow(master);
    sleepMillis(2000);
    master.disk.device().hangAfter(0);

    assertThat(sent(master, "SET k v").hasInput()).isTrue();
    master.disk.device().repair();
  }

  @Test
  @Simulated
  void aDiskThatStaysHungShouldCloseOnlyTheWritersConnections() {
    SimulatedServer server = start();
    server.disk.device().hangAfter(0);
    RespClient first = sent(server, "INCR n");
    RespClient second = sent(server, "INCR n");

    sleepMillis(BEYOND_THE_DEADLINE_MILLIS);

    assertThat(first.isAtEnd()).isTrue();
    assertThat(second.isAtEnd()).isTrue();
    assertThat(server.infoNumber("clients", "connected_clients")).isOne();
    assertThat(server.log()).contains("Closing 2 clients whose writes have run");
    server.disk.device().repair();
    assertThat(server.client().text("INCR", "n")).isEqualTo("3");
  }

  @Test
  @Simulated
  void aDiskThatIsOnlySlowShouldCloseNoConnection() {
    SimulatedServer server = start();
    server.disk.device().delay(Operation.WRITE, Duration.ofSeconds(15));
    RespClient first = sent(server, "INCR n");
    RespClient second = sent(server, "INCR n");

    sleepMillis(BEYOND_THE_DEADLINE_MILLIS);
    server.disk.device().repair();

    assertThat(first.readWire() + second.readWire()).isEqualTo(":1\r\n:2\r\n");
  }

  @Test
  @Simulated
  void aWriteThatFindsTheDiskFullShouldGetNoReplyAndTheNextShouldBeRefused() {
    SimulatedServer server = SimulatedServer.startWithDisk(1 << 20);
    RespClient writer = server.connect();
    writer.send("SET", "large", "v".repeat(2 << 20));

    sleepMillis(BEYOND_THE_DEADLINE_MILLIS);

    assertThat(writer.isAtEnd()).isTrue();
    assertThat(sent(server, "SET refused v").readWire()).startsWith("-MISCONF");
    assertThat(server.client().text("EXISTS", "refused")).isEqualTo("0");
    server.kill();
  }

  @Test
  @Simulated
  void aWriteThatFindsTheDiskFailedShouldBeAcknowledgedOnceANewAofHasIt() {
    SimulatedServer server = start();
    server.disk.device().fail(Operation.WRITE);
    RespClient writer = sent(server, "SET k after");
    sleepMillis(5000);
    assertThat(writer.hasInput()).isFalse();
    assertThat(crashSafe(server)).isZero();

    server.disk.device().repair();
    assertThat(writer.readWire()).isEqualTo("+OK\r\n");
    server.kill();
    server.restart();

    assertThat(server.client().text("GET", "k")).isEqualTo("after");
  }

  @Test
  @Simulated
  void aDiskThatStaysFailedShouldCloseTheWritersConnectionButNotEndTheServer() {
    SimulatedServer server = start();
    server.disk.device().fail(Operation.WRITE);
    RespClient writer = sent(server, "SET k after");

    sleepMillis(BEYOND_THE_DEADLINE_MILLIS);

    assertThat(writer.isAtEnd()).isTrue();
    server.disk.device().repair();
    eventually(() -> crashSafe(server) == 1);
  }

  @Test
  @Simulated
  void theAofOfAFullSyncShouldNotAcknowledgeAWriteThatTheFormerOneNeverTook() {
    SimulatedServer next = start();
    next.client().call("SET", "far", "ahead".repeat(1000));
    SimulatedServer former = start();
    former.disk.device().fail(Operation.WRITE);
    RespClient writer = sent(former, "SET k lost");
    // Until the first attempt at a new AOF has failed.
    sleepMillis(1200);
    former.disk.device().repair();

    former.follow(next);

    assertThat(writer.isAtEnd()).isTrue();
  }

  @Test
  @Simulated
  void aPromotedReplicaShouldAcknowledgeNothingBeforeItsNewAofExists() {
    SimulatedServer replica = SimulatedServer.start("replica-read-only no");
    replica.follow(start());
    replica.client().call("SET", "local", "v");
    assertThat(crashSafe(replica)).isZero();
    replica.client().call("CONFIG", "SET", "rdb-key-save-delay", 500_000);

    RespClient writer = sent(replica, "REPLICAOF NO ONE;SET k after");
    assertThat(writer.readWire() + writer.readWire()).isEqualTo("+OK\r\n+OK\r\n");
    replica.kill();
    replica.restart();

    assertThat(replica.client().text("GET", "k")).isEqualTo("after");
  }

  @Test
  @Simulated
  void writersShouldNotWaitForTheFirstBaseAndInfoShouldSayThatACrashLosesThem() {
    SimulatedServer server = start("appendonly no");
    server.client().call("CONFIG", "SET", "rdb-key-save-delay", 5_000_000, "appendonly", "yes");
    sleepMillis(1000);

    assertThat(sent(server, "SET other v").hasInput()).isTrue();

    assertThat(crashSafe(server)).isZero();
    eventually(() -> crashSafe(server) == 1);
  }

  @Test
  @Simulated
  void noAcknowledgedWriteShouldBeMissingWhenTheFirstBaseIsComplete() {
    SimulatedServer server = start("appendonly no");
    server.client().call("CONFIG", "SET", "rdb-key-save-delay", 5_000_000, "appendonly", "yes");
    sleepMillis(1000);
    server.disk.device().hangAfter(0);

    assertThat(sent(server, "SET other v").hasInput()).isFalse();
    server.disk.device().repair();
  }
}
