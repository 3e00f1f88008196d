package dev.millrace.engine.integration.fullsync;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.resync.BaseIdentity;
import dev.millrace.engine.simulation.disk.Device;
import dev.millrace.engine.simulation.machine.Route;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a full sync between Millrace servers whose base is sent while it is being written. */
@Tag("slow")
class GrowingBaseTest {
  private static final int VALUE_BYTES = 16 << 10;
  private static final int BASE_BYTES = 6 << 20;

  private record Pair(SimulatedServer master, SimulatedServer replica) {
    /** Returns when the replica has a third of a base that takes 12 s to write. */
    static Pair inMidSync(String directive) {
      Pair pair = new Pair(filled(directive), SimulatedServer.start(directive, "repl-timeout 3"));
      pair.replica.client().text("SET", "old", "data");
      pair.replica.client().text("REPLICAOF", pair.master.host.address(), pair.master.port());
      eventually(() -> received(pair.replica) > BASE_BYTES / 3);
      assertThat(pair.isWritten()).isFalse();
      pair.master.client().text("SET", "after", "base");
      return pair;
    }

    boolean isWritten() {
      return master.log().contains("wrote an AOF base");
    }

    Route route() {
      return master.routeTo(replica);
    }

    void awaitEqual() {
      eventually(() -> replica.offset() == master.offset());
      assertThat(replica.digest()).isEqualTo(master.digest());
    }

    void assertSyncs(int full, int resumed) {
      awaitEqual();
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(full);
      assertThat(master.infoNumber("replication", "repl_resumed_bases")).isEqualTo(resumed);
    }
  }

  private static SimulatedServer filled(String directive) {
    SimulatedServer master =
        SimulatedServer.start(directive, "snapshot-max-rate 512kb", "repl-ping-replica-period 1");
    SplittableRandom random = new SplittableRandom(1);
    byte[] value = new byte[VALUE_BYTES];
    for (int key = 0; key < BASE_BYTES / VALUE_BYTES; key++) {
      random.nextBytes(value);
      master.client().call("SET", "key:" + key, value);
    }
    return master;
  }

  private static long received(SimulatedServer replica) {
    return Long.parseLong(replica.info("replication").getOrDefault("master_sync_read_bytes", "0"));
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(strings = {"repl-rdb-channel yes", "repl-rdb-channel no", "repl-compression zstd"})
  void aReplicaOutlastsAHungSnapshot(String directive) {
    Pair pair = Pair.inMidSync(directive);
    pair.master.disk.device().hangAfter(0);
    sleepMillis(20_000);
    assertThat(pair.replica.infoNumber("persistence", "async_loading")).isEqualTo(1);
    pair.master.disk.device().repair();
    pair.assertSyncs(1, 0);
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(
      strings = {
        "appendonly yes",
        "appendonly no",
        "repl-compression zstd",
        "repl-diskless-load disabled"
      })
  void aBrokenLinkResumesWhileTheBaseIsStillBeingWritten(String directive) {
    Pair pair = Pair.inMidSync(directive);
    pair.route().reset();
    eventually(() -> received(pair.replica) > BASE_BYTES * 2 / 3);
    assertThat(pair.isWritten()).isFalse();
    pair.assertSyncs(1, 1);
  }

  @Simulated
  @Test
  void aStalledReplicaDoesNotSlowTheSnapshot() {
    Pair pair = Pair.inMidSync("appendonly yes");
    pair.route().stall();
    pair.master.client().text("CONFIG", "SET", "snapshot-max-rate", "0");
    sleepMillis(500);
    assertThat(pair.isWritten()).isTrue();
    pair.route().resume();
    pair.assertSyncs(1, 0);
  }

  @Simulated
  @Test
  void aPartOfAGrowingBaseResumesAfterBothServersCrash() {
    Pair pair = Pair.inMidSync("appendonly yes");
    pair.replica.kill();
    eventually(pair::isWritten);
    pair.master.kill();
    pair.master.restart();
    pair.replica.restart(pair.master.replicaOf());
    pair.assertSyncs(0, 1);
    assertThat(pair.master.infoNumber("replication", "repl_bytes_from_base"))
        .isLessThan(BASE_BYTES * 3 / 4);
  }

  @Simulated
  @Test
  void l5_aSnapshotThatFailsAtItsLastStepIsNeverInstalled() {
    Pair pair = Pair.inMidSync("appendonly yes");
    pair.master.disk.device().fail(Device.Operation.RENAME);
    eventually(() -> pair.replica.log().contains("the full sync was interrupted"));
    assertThat(pair.replica.client().text("GET", "old")).isEqualTo("data");
    pair.master.disk.device().repair();
    pair.awaitEqual();
    assertThat(pair.master.infoNumber("replication", "repl_resumed_bases")).isZero();
  }

  @Simulated
  @Test
  void l5_twoBasesOfTheSameDatasetAndSecondDifferInTheirHeads() {
    SimulatedServer master = SimulatedServer.start();
    master.client().text("SET", "key", "value");
    Set<ByteBuffer> heads = new HashSet<>();
    for (int i = 0; i < 3; i++) {
      master.client().text("BGREWRITEAOF");
      sleepMillis(200);
      byte[] base =
          master.disk.read("/data/appendonlydir", new BaseName(master.offset()).fileName());
      heads.add(ByteBuffer.wrap(Arrays.copyOf(base, BaseIdentity.HEAD_BYTES)));
    }
    assertThat(heads).hasSize(3);
  }

  @Simulated
  @ParameterizedTest
  @CsvSource({
    "capa eof,,true",
    "capa psync2,,false",
    "capa eof capa millrace,,false",
    "capa eof capa resume-base,,false",
    "capa eof version 9.0.0,,true",
    "capa eof version 9.0.0,HSETEX hash EX 1000 FIELDS 1 field value,false"
  })
  void onlyAPeerThatNeedsNoLengthGetsAGrowingBase(
      String options, @Nullable String write, boolean isGrowing) {
    SimulatedServer master = filled("appendonly yes");
    if (write != null) {
      master.client().call((Object[]) write.split(" ", -1));
    }
    try (RespClient peer = master.connect()) {
      peer.call((Object[]) ("REPLCONF " + options).split(" ", -1));
      peer.send("PSYNC", "?", "-1");
      eventually(() -> master.log().contains("wrote an AOF base"));
      assertThat(master.log().contains("while it is being written")).isEqualTo(isGrowing);
    }
  }

  @Simulated
  @Test
  void moreReplicasThanTransferThreadsShouldAllGetAGrowingBase() {
    SimulatedServer master = filled("appendonly yes");
    for (int i = 0; i < 20; i++) {
      RespClient peer = master.connect();
      peer.call("REPLCONF", "capa", "eof");
      peer.send("PSYNC", "?", "-1");
    }
    eventually(() -> master.log().contains("wrote an AOF base"));
    assertThat(master.log().lines().filter(line -> line.contains("while it is being written")))
        .hasSize(20);
  }
}
