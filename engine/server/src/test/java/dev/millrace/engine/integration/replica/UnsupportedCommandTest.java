package dev.millrace.engine.integration.replica;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.integration.Segments;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedMaster;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.ScriptedMaster;
import dev.millrace.process.ServerProcess;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests unsupported commands that come from a newer Redis master or its AOF. */
@Timeout(60)
@Tag("server")
class UnsupportedCommandTest {
  private static final String ID = "a".repeat(40);
  private static final long START = 1000;
  private static final String GOOD = "SELECT 0;XGROUP CREATE s g 0 MKSTREAM;SET k old";
  private static final String LATER_OPTION = "SET k new IFGT old";

  private static byte[] emptyRdb = {};

  @TempDir Path directory;

  @BeforeAll
  static void createEmptyRdb() throws IOException {
    try (RealRedis redis = RealRedis.start()) {
      redis.client().call("SAVE");
      emptyRdb = Files.readAllBytes(redis.directory().resolve("dump.rdb"));
    }
  }

  private static byte[] bytes(String commands) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (String command : commands.split(";", -1)) {
      all.writeBytes(CommandRunner.encode((Object[]) command.split(" ", -1)));
    }
    return all.toByteArray();
  }

  private static ScriptedMaster sending(String commands) {
    return SimulatedMaster.start(link -> {
      link.handshake();
      link.send("+FULLRESYNC " + ID + " " + START + "\r\n");
      link.sendDataset(emptyRdb);
      link.send(bytes(commands));
      link.readUntilClosed();
    });
  }

  private static void replicateUntilStuck(SimulatedServer replica, ScriptedMaster master) {
    replica.beginToFollow(master.address());
    eventually(() -> replica.info("replication").containsKey("repl_stuck"));
    assertThat(replica.info("replication"))
        .containsEntry("slave_priority", "0")
        .containsEntry("replica_announced", "0");
    eventually(() -> replica.infoField("replication", "master_link_status").equals("down"));
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(
      strings = {
        LATER_OPTION,
        "MULTI;SET k half;" + LATER_OPTION + ";EXEC",
        "MULTI;SET k half;SET k;EXEC"
      })
  void l5_aReplicaShouldStopAtAnUnsupportedCommand(String commands) {
    try (ScriptedMaster master = sending(GOOD + ";" + commands + ";SET k later");
        SimulatedServer replica = SimulatedServer.start()) {
      replicateUntilStuck(replica, master);

      assertThat(replica.infoField("replication", "repl_stuck_reason")).contains("'SET'");
      assertThat(replica.offset()).isEqualTo(START + bytes(GOOD).length);
      assertThat(replica.client().text("GET", "k")).isEqualTo("old");
      assertThat(replica.client().text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
      assertThat(replica.client().text("SET", "k", "ours")).isEqualTo("OK");
    }
  }

  @Simulated
  @Test
  void aReplicaShouldIgnoreTheClusterMessagesOfAStockMaster() {
    String commands =
        "SELECT 0;CLUSTER FAILOVER FORCE REPLICAID id;CLUSTER SETSLOT 1 STABLE;"
            + "CLUSTER SYNCSLOTS FINISH STATE SUCCESS NAME id;SET k later";
    try (ScriptedMaster master = sending(commands);
        SimulatedServer replica = SimulatedServer.start()) {
      replica.beginToFollow(master.address());
      eventually(() -> replica.offset() == START + bytes(commands).length);

      assertThat(replica.info("stats")).containsEntry("unexpected_error_replies", "0");
      assertThat(replica.client().wire("CLUSTER", "FAILOVER")).contains("support disabled");
    }
  }

  @Simulated
  @Test
  void l5_anUnsupportedCommandShouldNotBeSkippedIfItMayChangeTheDataset() {
    String skipped =
        GOOD
            + ";FT.CREATE i SCHEMA f TEXT;ARSET series 1 1;FT.DROPINDEX i"
            + ";_FT._CREATEIFNX i SCHEMA f TEXT;_FT._DROPINDEXIFX i _FORCEKEEPDOCS"
            + ";FT._DROPIFX i KEEPDOCS;FT.INTERNAL_UPDATE i a b";
    for (String command :
        new String[] {"FT.DROPINDEX i DD", "_FT.DROP i", "FT.DEL i k", "OTHER.WRITE k"}) {
      try (ScriptedMaster master = sending(skipped + ";" + command);
          SimulatedServer replica = SimulatedServer.start("skip-unsupported-types yes")) {
        replicateUntilStuck(replica, master);

        assertThat(replica.offset()).isEqualTo(START + bytes(skipped).length);
        assertThat(replica.info("persistence"))
            .containsEntry("skipped_type0", "kind=commands,type=search,count=6,examples=i");
      }
    }
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(
      strings = {
        "ZMOVEMEMBER a b MEMBERS 1 m",
        "BITCONVERT k",
        "BITROAROP NOT a k",
        "SPEXPIREAT a 4000000000000 MEMBERS 1 m",
        "MOVE k 0 REPLACE"
      })
  void l5_aSkippingReplicaShouldStopAtAndNameALaterWriteThatItCannotApply(String command) {
    // Database 1 lacks the key that MOVE takes, as if it had been skipped.
    String applied = GOOD + ";SELECT 1";
    try (ScriptedMaster master = sending(applied + ";" + command);
        SimulatedServer replica = SimulatedServer.start("skip-unsupported-types yes")) {
      replicateUntilStuck(replica, master);

      assertThat(replica.infoField("replication", "repl_stuck_reason"))
          .contains("'" + command.substring(0, command.indexOf(' ')) + "'");
      assertThat(replica.offset()).isEqualTo(START + bytes(applied).length);
    }
  }

  @Simulated
  @Test
  void anUnsupportedTypeShouldAbortAFullSync() {
    ByteArrayOutputStream rdb = new ByteArrayOutputStream();
    rdb.writeBytes("REDIS0014".getBytes(StandardCharsets.US_ASCII));
    // A Redis 8.8 array under the key "k", the EOF opcode, and a zero checksum.
    rdb.writeBytes(new byte[] {28, 1, 'k', 0, 0, (byte) 0xff, 0, 0, 0, 0, 0, 0, 0, 0});
    ScriptedMaster.Script[] attempts = new ScriptedMaster.Script[100];
    Arrays.fill(attempts, ScriptedMaster.fullSync(ID, START, rdb.toByteArray()));
    try (ScriptedMaster master = SimulatedMaster.start(attempts);
        SimulatedServer replica = SimulatedServer.start()) {
      replica.client().call("SET", "ours", "kept");
      replica.beginToFollow(master.address());

      String reason = "master_link_down_reason";
      eventually(
          () -> replica.info("replication").getOrDefault(reason, "").contains("sparse array"));
      assertThat(replica.infoField("replication", reason))
          .contains("in key \"k\"", "Delete or convert the keys");

      assertThat(replica.client().text("GET", "ours")).isEqualTo("kept");
    }
  }

  @Simulated
  @Test
  void l5_anUnsupportedCommandShouldStillBlockReplicationAfterARestart() {
    try (SimulatedServer replica = SimulatedServer.start()) {
      String address;
      try (ScriptedMaster master = sending(GOOD + ";" + LATER_OPTION)) {
        address = master.address();
        replicateUntilStuck(replica, master);
        replica.stop();
      }
      replica.restart();
      replica.beginToFollow(address);

      assertThat(replica.info("replication")).containsEntry("slave_priority", "0");
      assertThat(replica.infoField("replication", "repl_stuck_reason")).contains("'SET'");

      replica.client().text("REPLICAOF", "NO", "ONE");
      replica.stop();
      replica.restart();
      replica.beginToFollow(address);
      assertThat(replica.info("replication")).doesNotContainKey("repl_stuck");
    }
  }

  @Simulated
  @Test
  void l5_aDelayedReplicaShouldNotStoreAnUnsupportedCommand() {
    try (ScriptedMaster master = sending(GOOD + ";" + LATER_OPTION);
        SimulatedServer replica = SimulatedServer.start("repl-apply-delay 3600")) {
      replicateUntilStuck(replica, master);

      assertThat(replica.offset()).isEqualTo(START + bytes(GOOD).length);
    }
  }

  @Simulated
  @Test
  void l5_aPartiallyAppliedTransactionShouldDisableReadsUntilAFullSync() {
    // Send a transaction that fails halfway: SET succeeds, and then XCLAIM fails on the unknown
    // option NEW. The replica first dry-runs XCLAIM on an empty dataset, but that does not reveal
    // the error. XCLAIM parses its options only if the consumer group exists.
    try (ScriptedMaster master = sending(GOOD + ";MULTI;SET k half;XCLAIM s g c 0 1-1 NEW;EXEC");
        SimulatedServer replica = SimulatedServer.start()) {
      replicateUntilStuck(replica, master);
      assertThat(replica.offset()).isEqualTo(START + bytes(GOOD).length);
      assertThat(replica.client().wire("GET", "k")).startsWith("-MASTERDOWN");

      master.then(ScriptedMaster.fullSync(ID, 5000, emptyRdb));
      replica.awaitLink();

      assertThat(master.syncRequests().getLast()).isEqualTo("PSYNC ? -1");
      assertThat(replica.info("replication"))
          .doesNotContainKey("repl_stuck")
          .containsEntry("replica_announced", "1")
          .containsEntry("slave_priority", "100");
    }
  }

  @Simulated
  @Test
  void l5_anRdbWithAHalfAppliedTransactionShouldNotAllowPartialResync() {
    try (ScriptedMaster master = sending(GOOD + ";MULTI;SET k half;XCLAIM s g c 0 1-1 NEW;EXEC");
        SimulatedServer replica = SimulatedServer.start("appendonly no")) {
      replicateUntilStuck(replica, master);
      replica.client().text("SAVE");
      replica.stop();
      replica.restart();

      assertThat(replica.client().text("GET", "k")).isEqualTo("half");
      assertThat(replica.offset()).isZero();
    }
  }

  @Test
  void anUnsupportedCommandShouldAbortAnAofImport() throws IOException {
    Path aof = Files.createDirectory(directory.resolve("appendonlydir"));
    Files.writeString(
        aof.resolve("appendonly.aof.manifest"), "file appendonly.aof.1.incr.aof seq 1 type i\n");
    byte[] content = bytes(GOOD + ";MULTI;XADD s FUTURE 1-1 a 1;SET a b;EXEC");
    Path file = Files.write(aof.resolve("appendonly.aof.1.incr.aof"), content);

    assertThatThrownBy(() -> InProcessServer.start(directory).close())
        .hasStackTraceContaining("the command 'XADD' with arguments")
        .satisfies(e -> assertThat(e.toString()).doesNotContain("redis-check-aof"));

    assertThat(file).hasBinaryContent(content);
  }

  @Test
  void anAofImportShouldReportFailedWrites() throws IOException {
    Files.write(
        directory.resolve("appendonly.aof"),
        bytes(GOOD + ";MULTI;INCR k;SET a b;EXEC;ARSET series 1 1"));
    assertThatThrownBy(() -> InProcessServer.start(directory).close())
        .hasStackTraceContaining("'INCR' that succeeded on its source and fails here");

    try (InProcessServer server =
        InProcessServer.start(directory, "--skip-unsupported-types", "yes")) {
      server.stop();
    }

    try (InProcessServer server = InProcessServer.start(directory)) {
      assertThat(server.info("persistence").values())
          .contains(
              "kind=failed_writes,type=incr,count=1,examples=k",
              "kind=commands,type=arrays,count=1,examples=series");
    }
  }

  @Simulated
  @ParameterizedTest
  @CsvSource({"INCR k, +FULLRESYNC", "ARSET series 1 1, -NOMASTERLINK"})
  void onlyASkippedTypeShouldPreventTheFullSyncOfAStockReplica(String write, String reply) {
    try (ScriptedMaster master = sending(GOOD + ";" + write + ";SET k later");
        SimulatedServer relay = SimulatedServer.start("skip-unsupported-types yes");
        RespClient stock = relay.connect()) {
      relay.beginToFollow(master.address());
      eventually(() -> relay.client().wire("GET", "k").contains("later"));
      stock.call("REPLCONF", "listening-port", 7000);

      assertThat(stock.wire("PSYNC", "?", -1)).startsWith(reply);
    }
  }

  private static long priorityOf(SimulatedServer replica) {
    return replica.infoNumber("replication", "slave_priority");
  }

  @Simulated
  @Test
  void noReplicaBehindASkipMayBePromotedAlsoAfterARestart() {
    try (ScriptedMaster master = sending(GOOD + ";ARSET series 1 1;SET k later");
        SimulatedServer relay = SimulatedServer.start("skip-unsupported-types yes")) {
      relay.beginToFollow(master.address());
      eventually(() -> relay.client().wire("GET", "k").contains("later"));
      assertThat(priorityOf(relay)).isZero();

      try (SimulatedServer second = SimulatedServer.start(relay.replicaOf());
          RespClient stock = second.connect()) {
        second.awaitOffset(relay);
        stock.call("REPLCONF", "listening-port", 7000);
        assertThat(stock.wire("PSYNC", "?", -1)).startsWith("-NOMASTERLINK").contains("left out");

        relay.stop();
        second.stop();
        second.restart(relay.replicaOf());
        assertThat(second.client().text("GET", "k")).isEqualTo("later");
        assertThat(priorityOf(second)).isZero();
      }
    }
  }

  @Simulated
  @Test
  void onceAnOperatorHasPromotedASkippingReplicaFailoversWorkAgain() {
    try (ScriptedMaster master = sending(GOOD + ";ARSET series 1 1;SET k later");
        SimulatedServer promoted = SimulatedServer.start("skip-unsupported-types yes")) {
      promoted.beginToFollow(master.address());
      eventually(() -> promoted.client().wire("GET", "k").contains("later"));
      promoted.client().text("REPLICAOF", "NO", "ONE");

      try (SimulatedServer next =
          SimulatedServer.start(promoted.replicaOf(), "skip-unsupported-types yes")) {
        next.awaitOffset(promoted);
        assertThat(next.infoNumber("persistence", "skipped_commands")).isEqualTo(1);
        assertThat(priorityOf(next)).isEqualTo(100);

        promoted.beginToFollow(SimulatedServer.NOWHERE);
        assertThat(promoted.infoNumber("replication", "replica_priority_after_sync"))
            .isEqualTo(100);
      }
    }
  }

  @Simulated
  @Test
  void anErrorDuringAReplicasHandshakeShouldNotCountAsUnexpected() {
    try (SimulatedServer master = SimulatedServer.start();
        RespClient replica = master.connect()) {
      assertThat(replica.wire("REPLCONF", "unknown", 1)).startsWith("-ERR");
      replica.call("PSYNC", "?", -1);

      replica.send("UNKNOWN");

      eventually(() -> master.log().contains("Replica generated a reply"));
      assertThat(master.infoNumber("stats", "unexpected_error_replies")).isOne();
    }
  }

  @Simulated
  @Test
  void l5_aFailedReplicatedWriteShouldPreventPromotion() {
    try (ScriptedMaster master = sending(GOOD + ";INCR k;SET k later");
        SimulatedServer replica = SimulatedServer.start()) {
      replica.beginToFollow(master.address());
      eventually(() -> replica.client().wire("GET", "k").contains("later"));
      assertThat(replica.infoNumber("persistence", "skipped_failed_writes")).isEqualTo(1);
      assertThat(replica.infoNumber("replication", "slave_priority")).isZero();

      master.then(ScriptedMaster.fullSync(ID, 5000, emptyRdb));

      eventually(() -> replica.infoNumber("replication", "slave_priority") == 100);
      assertThat(master.syncRequests()).containsExactly("PSYNC ? -1", "PSYNC ? -1");
      assertThat(replica.info("persistence")).doesNotContainKey("skipped_failed_writes");
    }
  }

  @Simulated
  @Test
  void l5_aFailedReplicatedWriteShouldForceAFullSyncEvenAfterARestart() {
    try (ScriptedMaster master = sending(GOOD + ";INCR k;SET k later");
        SimulatedServer replica = SimulatedServer.start()) {
      replica.beginToFollow(master.address());
      eventually(() -> replica.client().wire("GET", "k").contains("later"));
      replica.stop();

      master.then(ScriptedMaster.fullSync(ID, 5000, emptyRdb));
      replica.restart("replicaof " + master.address() + " " + Host.PORT);

      eventually(() -> replica.infoNumber("replication", "slave_repl_offset") == 5000);
      assertThat(master.syncRequests()).containsExactly("PSYNC ? -1", "PSYNC ? -1");
      eventually(() -> Files.notExists(replica.directory().resolve("appendonlydir.differs")));
    }
  }

  @Test
  void aReplicaThatSkipsAnUnsupportedCommandOfItsAofShouldNotBePromotable() throws IOException {
    try (InProcessServer server = InProcessServer.start(directory)) {
      server.client().call("SET", "k", "old");
      server.stop();
      Files.write(
          Segments.of(server.logDirectory()).getLast(),
          bytes(LATER_OPTION + ";SET after 1"),
          StandardOpenOption.APPEND);
    }
    try (InProcessServer replica =
        InProcessServer.start(
            directory, "--replicaof", "127.0.0.1", Integer.toString(ServerProcess.freePort()))) {
      assertThat(replica.client().text("GET", "k")).isEqualTo("old");
      assertThat(replica.client().text("GET", "after")).isEqualTo("1");
      assertThat(replica.infoNumber("replication", "slave_priority")).isZero();
      replica.stop();
      assertThat(directory.resolve("appendonlydir.differs")).exists();
    }
  }
}
