package dev.millrace.engine.pipeline;

import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.disk.Device.Operation;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that by default a master shows a write to other clients only once it is in the AOF. */
class WriteBeforeReadTest {
  private static final String LIBRARY =
      "#!lua name=lib\nredis.register_function{function_name='one', flags={'no-writes'},"
          + " callback=function() return 1 end}";

  private static SimulatedServer start(String... directives) {
    SimulatedServer server = SimulatedServer.start(directives);
    server.client().call("MSET", "k", "before", "other", "v");
    server.client().call("RPUSH", "list", "k");
    server.client().call("XADD", "events", "1-1", "f", "v");
    server.client().call("XGROUP", "CREATE", "events", "group", "0");
    server.client().call("FUNCTION", "LOAD", LIBRARY);
    sleepMillis(2000);
    return server;
  }

  private static SimulatedServer startHung(String... directives) {
    SimulatedServer server = start(directives);
    server.disk.device().hangAfter(0);
    return server;
  }

  private static RespClient send(RespClient client, String inlineCommands) {
    client.sendRaw(
        (inlineCommands.replace(";", "\r\n") + "\r\n").getBytes(StandardCharsets.US_ASCII));
    sleepMillis(20);
    return client;
  }

  private static RespClient sent(SimulatedServer server, String inlineCommands) {
    return send(server.connect(), inlineCommands);
  }

  private static void assertWaitsForTheDisk(SimulatedServer server, RespClient client) {
    assertThat(client.hasInput()).as("a reply before the AOF has the write").isFalse();
    server.disk.device().repair();
    sleepMillis(100);
    assertThat(client.hasInput()).as("a reply once the AOF has the write").isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          SET k after                             | GET k
          SET k after                             | MGET other k
          SET k after                             | LLEN k
          SET k after                             | SET k again NX
          SET k after                             | GETEX k
          SET k after                             | MULTI;GET k;EXEC
          SET k after                             | EVAL_RO "return redis.call('get', 'k')" 0
          SET k after                             | EVAL "redis.call('get', 'k') return x" 0
          SET k after                             | SORT_RO list BY nosort GET *
          DEL k                                   | EXISTS k
          EXPIRE k 100                            | TTL k
          RENAME k new                            | TYPE k
          COPY k new                              | GET new
          MOVE k 1                                | SELECT 1;GET k
          SWAPDB 0 1                              | GET other
          FLUSHALL                                | GET other
          LPOP list                               | LRANGE list 0 -1
          XREADGROUP GROUP group c STREAMS events > | XPENDING events group
          SET new v                               | DBSIZE
          SET new v                               | KEYS *
          SET new v                               | SCAN 0
          SET new v                               | RANDOMKEY
          FUNCTION DELETE lib                     | FUNCTION LIST
          FUNCTION FLUSH                          | FUNCTION DUMP
          FUNCTION FLUSH                          | FCALL_RO one 0
          """)
  @Simulated
  void aReadShouldWaitForAWriteThatItMayShow(String write, String read) {
    SimulatedServer server = start();
    server.client().call("EVAL", "return 1", 0);
    server.disk.device().hangAfter(0);
    sent(server, write);
    assertWaitsForTheDisk(server, sent(server, read));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "GET other",
        "GET absent",
        "MULTI;GET other;EXEC",
        "WATCH k",
        "FCALL_RO one 0",
        "FUNCTION LIST",
        "PUBLISH channel message",
        "PING",
        "INFO everything",
        "ROLE"
      })
  @Simulated
  void aCommandThatCannotHaveSeenTheWriteShouldNotWait(String command) {
    SimulatedServer server = startHung();
    sent(server, "SET k after");
    RespClient reader = sent(server, "GET k");
    assertThat(sent(server, command).hasInput()).isTrue();
    assertWaitsForTheDisk(server, reader);
  }

  @Test
  @Simulated
  void aBlockedReadShouldWaitForTheWriteThatServesIt() {
    SimulatedServer server = startHung();
    RespClient consumer = sent(server, "XREAD BLOCK 0 STREAMS events $");
    sent(server, "XADD events 2-1 f v");
    assertWaitsForTheDisk(server, consumer);
    assertThat(consumer.readWire()).contains("2-1");
  }

  @Test
  @Simulated
  void aTimeoutShouldWaitForTheWriteThatHasEmptiedTheList() {
    SimulatedServer server = startHung();
    sent(server, "LPOP list");
    RespClient worker = sent(server, "BLPOP list 0.05");
    sleepMillis(200);
    assertWaitsForTheDisk(server, worker);
  }

  @Test
  @Simulated
  void aFailedWatchShouldWaitForTheWriteThatCausedIt() {
    SimulatedServer server = startHung();
    RespClient watcher = server.connect();
    watcher.call("WATCH", "k");
    watcher.call("MULTI");
    sent(server, "SET k after");
    assertWaitsForTheDisk(server, send(watcher, "EXEC"));
    assertThat(watcher.readWire()).isEqualTo("*-1\r\n");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SET k after",
        "SET new v;PUBLISH channel message",
        "MULTI;SET new v;PUBLISH channel message;EXEC",
        "MULTI;PUBLISH channel message;SET new v;EXEC",
        "EVAL \"redis.call('publish', 'channel', 'm') redis.call('set', 'new', 'v')\" 0",
        "EVAL \"redis.call('set', 'new', 'v') redis.call('publish', 'channel', 'm')\" 0"
      })
  @Simulated
  void aMessageShouldWaitForTheWriteThatItAnnounces(String commands) {
    SimulatedServer server = start("notify-keyspace-events KA");
    server.client().call("EVAL", "return 1", 0);
    RespClient subscriber = server.connect();
    subscriber.call("SUBSCRIBE", "__keyspace@0__:k");
    subscriber.call("SUBSCRIBE", "channel");
    server.disk.device().hangAfter(0);
    sent(server, commands);
    assertWaitsForTheDisk(server, subscriber);
  }

  @Test
  @Simulated
  void aMessageOfAnotherClientAndAnInvalidationShouldNotWait() {
    SimulatedServer server = startHung();
    RespClient subscriber = server.connect();
    subscriber.call("SUBSCRIBE", "channel");
    RespClient cache = server.connect();
    cache.call("HELLO", 3);
    cache.call("CLIENT", "TRACKING", "ON");
    cache.call("GET", "k");
    sent(server, "SET k after");
    sent(server, "PUBLISH channel message");
    assertThat(List.of(subscriber, cache)).allMatch(RespClient::hasInput);
    server.disk.device().repair();
  }

  @Test
  @Simulated
  void aRedirectedInvalidationShouldNotOvertakeTheReadThatWaits() {
    SimulatedServer server = startHung();
    RespClient listener = server.connect();
    RespClient cache = server.connect();
    cache.call("CLIENT", "TRACKING", "ON", "REDIRECT", listener.text("CLIENT", "ID"));
    listener.call("SUBSCRIBE", "__redis__:invalidate");
    sent(server, "SET k old");
    send(cache, "GET k");
    sent(server, "SET k new");
    assertWaitsForTheDisk(server, listener);
  }

  @Test
  @Simulated
  void onADiskThatHangsOnlyTheFirstReadsShouldWaitAndForLessThanASecond() {
    SimulatedServer server = startHung();
    RespClient writer = sent(server, "SET k after");
    RespClient first = sent(server, "GET k");
    sleepMillis(900);
    assertThat(first.hasInput()).isFalse();
    sleepMillis(80);
    assertThat(first.hasInput()).isTrue();

    sent(server, "SET other after");
    assertThat(sent(server, "MGET k other").hasInput()).isTrue();
    assertWaitsForTheDisk(server, writer);

    server.disk.device().hangAfter(0);
    sent(server, "SET k again");
    assertWaitsForTheDisk(server, sent(server, "GET k"));
  }

  @Test
  @Simulated
  void aReadShouldNotWaitForTheLaterWritesOfOthers() {
    SimulatedServer server = start();
    server.disk.device().delay(Operation.WRITE, Duration.ofMillis(300));
    RespClient first = sent(server, "SET k after");
    RespClient second = sent(server, "SET other after");
    RespClient reader = sent(server, "GET k");
    first.read();
    sleepMillis(5);
    assertThat(reader.hasInput()).isTrue();
    assertThat(second.hasInput()).isFalse();
    server.disk.device().repair();
  }

  @Test
  @Simulated
  void aWriteBehindAReadThatWaitsShouldKeepItsPlaceAndOutlastTheRead() {
    SimulatedServer server = startHung();
    sent(server, "SET k after");
    RespClient client = sent(server, "GET k;BLPOP absent 0.05;INCR n");
    sleepMillis(2000);
    assertThat(client.readWire()).contains("after");
    assertWaitsForTheDisk(server, client);
    assertThat(client.readWire() + client.readWire()).isEqualTo("*-1\r\n:1\r\n");
  }

  @Test
  @Simulated
  void aKillShouldRemoveNothingThatAClientHasRead() {
    SimulatedServer server = start();
    server.disk.device().delay(Operation.WRITE, Duration.ofMillis(300));
    sent(server, "SET k after");
    assertThat(server.client().text("GET", "k")).isEqualTo("after");
    server.kill();
    server.disk.device().repair();
    server.restart();
    assertThat(server.client().text("GET", "k")).isEqualTo("after");
  }

  @ParameterizedTest
  @ValueSource(strings = {"aof-write-before-reply no", "appendonly no"})
  @Simulated
  void aServerThatHoldsNoWriteForTheAofShouldHoldNoRead(String directive) {
    SimulatedServer server = startHung(directive);
    sent(server, "SET k after");
    assertThat(sent(server, "GET k").hasInput()).isTrue();
    server.disk.device().repair();
  }

  @Test
  @Simulated
  void infoShouldNotWaitForTheFileThatBuffersTheStreamOfAFullSync() {
    SimulatedServer master = start();
    SimulatedServer replica = SimulatedServer.start();
    replica.follow(master);
    sleepMillis(2000);
    replica.disk.device().hangAfter(0);
    sent(master, "SET k after");
    assertThat(sent(replica, "INFO").hasInput()).isTrue();
    replica.disk.device().repair();
  }

  @Test
  @Simulated
  void aReplicaShouldHoldNoReadUntilItIsPromoted() {
    SimulatedServer master = start();
    SimulatedServer replica = SimulatedServer.start();
    replica.follow(master);
    // The first bytes after a full sync pass through a file.
    master.client().call("SET", "other", "w");
    sleepMillis(2000);
    replica.disk.device().hangAfter(0);
    master.client().call("SET", "k", "after");
    replica.awaitOffset(master);
    RespClient reader = sent(replica, "GET k");
    assertThat(reader.hasInput()).isTrue();
    assertThat(reader.readWire()).contains("after");
    reader.call("REPLICAOF", "NO", "ONE");
    assertWaitsForTheDisk(replica, send(reader, "GET k"));
  }
}
