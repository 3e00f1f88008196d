package dev.millrace.engine.pipeline;

import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ReplyGateTest {
  /** The client would otherwise cache the old value for good. */
  @Simulated
  @Test
  void anInvalidationShouldNotOvertakeAReplyThatWaitsForAnFsync() {
    try (SimulatedServer server = SimulatedServer.start("appendfsync always");
        RespClient reader = server.connect();
        RespClient first = server.connect();
        RespClient second = server.connect()) {
      reader.call("HELLO", 3);
      reader.call("CLIENT", "TRACKING", "ON");
      server.disk.device().delayFsyncs(Duration.ofMillis(100));

      first.send("SET", "k", "old");
      sleepMillis(10);
      reader.send("GET", "k");
      sleepMillis(10);
      second.send("SET", "k", "new");

      assertThat(reader.readWire()).isEqualTo("$3\r\nold\r\n");
      assertThat(reader.readWire()).contains("invalidate");
    }
  }

  @Simulated
  @Test
  void aKeyspaceEventShouldWaitForTheFsyncOfItsWrite() {
    try (SimulatedServer server =
            SimulatedServer.start("appendfsync always", "notify-keyspace-events KA");
        RespClient subscriber = server.connect()) {
      subscriber.call("SUBSCRIBE", "__keyspace@0__:k");
      server.disk.device().delayFsyncs(Duration.ofMillis(100));

      server.client().send("SET", "k", "v");
      sleepMillis(50);

      assertThat(subscriber.hasInput()).isFalse();
      assertThat(subscriber.readWire()).contains("set");
      assertThat(server.client().readWire()).isEqualTo("+OK\r\n");
    }
  }

  @Simulated
  @Test
  void l7_aReplyThatWasHeldShouldNotCountAsOutputOnceItIsSent() {
    try (SimulatedServer server = SimulatedServer.start("appendfsync always")) {
      server.client().call("SET", "k", "v");
      sleepMillis(10);

      assertThat(server.client().text("CLIENT", "INFO")).contains(" omem=0 ");
    }
  }

  @Simulated
  @Test
  void aClientWhoseReplyWasHeldShouldNotWaitForTheFsyncWithALaterPing() {
    SimulatedServer server = SimulatedServer.start("appendfsync always");
    server.client().call("SET", "k", "v");
    server.disk.device().delayFsyncs(Duration.ofMillis(100));
    server.connect().send("SET", "other", "v");
    sleepMillis(10);

    server.client().send("PING");
    sleepMillis(10);

    assertThat(server.client().hasInput()).isTrue();
  }

  @Simulated
  @Test
  void l7_aHeldReplyShouldCountAsOutput() {
    SimulatedServer server = SimulatedServer.start("appendfsync always");
    RespClient writer = server.connect();
    String id = writer.text("CLIENT", "ID");
    server.disk.device().delayFsyncs(Duration.ofMillis(100));

    writer.send("SET", "k", "v");
    sleepMillis(10);

    assertThat(server.client().text("CLIENT", "LIST", "ID", id)).containsPattern(" omem=[1-9]");
  }

  @Simulated
  @Test
  void withoutAnAofAFlushShouldWaitForItsSave() {
    SimulatedServer server = SimulatedServer.start("appendonly no", "save 900 1");
    server.client().call("SET", "k", "v");
    server.disk.device().delayFsyncs(Duration.ofMillis(100));

    server.client().send("FLUSHALL");
    sleepMillis(50);

    assertThat(server.client().hasInput()).isFalse();
    assertThat(server.client().readWire()).isEqualTo("+OK\r\n");
  }

  @Simulated
  @Test
  void aQuitBehindAHeldReplyShouldCloseTheConnection() {
    RespClient client = SimulatedServer.start("appendfsync always").connect();

    client.sendRaw("SET k v\r\nQUIT\r\n".getBytes(StandardCharsets.US_ASCII));

    assertThat(client.readWire() + client.readWire()).isEqualTo("+OK\r\n+OK\r\n");
    assertThat(client.isAtEnd()).isTrue();
  }

  @Simulated
  @Test
  void aReplyThatHasWaitedForTheAofShouldStillFollowTheReplicasSocket() {
    // With several event loops, nothing else orders the two sockets.
    SimulatedServer master = SimulatedServer.start("io-threads 3", "repl-ping-replica-period 3600");
    master.client().call("SET", "k", "v");
    RespClient replica = master.connect();
    replica.call("REPLCONF", "listening-port", 1);
    replica.call("PSYNC", master.infoField("replication", "master_replid"), master.offset() + 1);
    replica.send("REPLCONF", "ACK", master.offset());
    sleepMillis(100);

    for (int i = 0; i < 100; i++) {
      master.client().call("SET", "k", i);

      assertThat(replica.hasInput()).isTrue();
      while (replica.hasInput()) {
        replica.read();
      }
    }
  }
}
