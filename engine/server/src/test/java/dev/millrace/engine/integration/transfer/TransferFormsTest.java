package dev.millrace.engine.integration.transfer;

import static dev.millrace.engine.integration.Outage.field;
import static dev.millrace.engine.integration.Outage.rewrite;
import static dev.millrace.engine.simulation.machine.SimulatedServer.NOWHERE;
import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.luben.zstd.Zstd;
import dev.millrace.aof.zstd.Envelope;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests transfers that compress, convert or verify what they send. */
@Tag("slow")
class TransferFormsTest {
  private static final int MB = 1 << 20;

  private final SplittableRandom random = new SplittableRandom(1);

  /** The values compress to a little over half, so a stored frame takes two writes. */
  private void write(SimulatedServer master, int bytes) {
    byte[] noise = new byte[16 << 10];
    for (int left = bytes; left > 0; left -= 2 * noise.length) {
      random.nextBytes(noise);
      master.client().text("SET", "key" + left % 7, HexFormat.of().formatHex(noise));
    }
  }

  @Test
  @Simulated
  void l1_aCompressedLinkShouldGetCompressedSegmentsAsTheyAreStored() {
    SimulatedServer master =
        SimulatedServer.start(
            "aof-compression yes",
            "aof-segment-size 1mb",
            "repl-backlog-size 64kb",
            "repl-compression yes");
    SimulatedServer replica = SimulatedServer.start("repl-compression yes");
    write(master, 1);
    replica.follow(master);
    replica.awaitOffset(master);
    replica.stop();
    write(master, 3 * MB);
    rewrite(master);
    eventually(() -> master.infoNumber("replication", "log_compressed_segments") >= 3);

    replica.restart(master.replicaOf());

    replica.awaitEqual(master);
    assertThat(master.infoNumber("replication", "repl_compressed_stored_bytes"))
        .isBetween(1L * MB, 2L * MB);
    assertThat(master.info("stats"))
        .containsEntry("sync_full", "1")
        .containsEntry("sync_partial_ok", "1");
    eventually(() -> field(master, "last_resync_result").contains("state=done"));
  }

  @Test
  @Simulated
  void valkeyShouldGetACompressedBaseAsOneCompleteFrame() throws IOException {
    SimulatedServer master = SimulatedServer.start("repl-compression yes");
    write(master, 1);
    rewrite(master);
    byte[] base =
        Files.readAllBytes(master.logDirectory().resolve("base-" + master.offset() + ".rdb"));
    RespClient valkey = master.connect();
    valkey.text("REPLCONF", "capa", "eof", "capa", "zstd");

    valkey.send("PSYNC", "?", -1);

    assertThat(valkey.nextLine()).startsWith("+FULLRESYNC");
    int markBytes = valkey.nextLine().length() - "$EOF:".length();
    assertThat(valkey.readBytes(Envelope.RDB.bytes().length)).isEqualTo(Envelope.RDB.bytes());
    sleepMillis(100);
    ByteArrayOutputStream rest = new ByteArrayOutputStream();
    while (valkey.hasInput()) {
      rest.writeBytes(valkey.readBytes(1));
    }
    byte[] frame = Arrays.copyOf(rest.toByteArray(), rest.size() - markBytes);
    assertThat(Zstd.decompress(frame, base.length)).isEqualTo(base);
  }

  @Test
  @Simulated
  void valkeyShouldGetABaseWithExpiringFieldsInItsOwnFormat() {
    SimulatedServer master = SimulatedServer.start();
    master.client().text("HSETEX", "hash", "EX", 1000, "FIELDS", 1, "field", "value");
    rewrite(master);
    RespClient valkey = master.connect();
    valkey.text("REPLCONF", "version", "9.1.0");

    valkey.send("PSYNC", "?", -1);

    assertThat(valkey.nextLine()).startsWith("+FULLRESYNC");
    int bytes = Integer.parseInt(valkey.nextLine().substring(1));
    assertThat(new String(valkey.readBytes(bytes), StandardCharsets.ISO_8859_1))
        .startsWith("VALKEY")
        .contains("field");
    assertThat(master.infoNumber("replication", "repl_bytes_from_base")).isEqualTo(bytes);
  }

  @Test
  @Simulated
  void verifyingASegmentShouldCountAgainstTheRateLimit() {
    SimulatedServer master =
        SimulatedServer.start(
            "aof-scrub-rate 0", "repl-backlog-size 16kb", "repl-transfer-max-rate 1mb");
    write(master, 16 * MB);
    long offset = master.offset();
    master.client().text("SET", "missed", "v");
    rewrite(master);
    master.stop();
    master.restart();
    RespClient replica = master.connect();
    assertThat(replica.text("PSYNC", field(master, "master_replid"), offset + 1))
        .startsWith("CONTINUE");

    sleepMillis(200);

    assertThat(replica.hasInput()).isFalse();
    assertThat(replica.readWire()).contains("missed");
  }

  @Test
  @Simulated
  void l3_aFetchOfASegmentThatAFullVolumeDeletesShouldEndAtOnce() {
    SimulatedServer master = SimulatedServer.startWithDisk(16 * MB, "aof-segment-size 1mb");
    write(master, MB);
    RespClient stalled = master.connect();
    stalled.send("PSYNC", field(master, "master_replid"), master.offset() - 1000, "SEGMENT");
    sleepMillis(1000);
    assertThat(master.infoNumber("clients", "blocked_clients")).isOne();

    write(master, 12 * MB);
    rewrite(master);

    assertThat(master.log()).containsPattern("A fetch of older AOF segments .*lack of free space");
    assertThat(master.infoNumber("clients", "blocked_clients")).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"NO ONE", NOWHERE + " 6379"})
  @Simulated
  void aPromotionOrANewMasterShouldEndAFetch(String next) {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer middle = SimulatedServer.start();
    middle.follow(master);
    write(master, MB);
    middle.awaitOffset(master);
    sleepMillis(1000);
    middle
        .connect()
        .send("PSYNC", field(middle, "master_replid"), middle.offset() - 1000, "SEGMENT");
    sleepMillis(1000);
    assertThat(middle.infoNumber("clients", "blocked_clients")).isOne();

    middle.client().text((Object[]) ("REPLICAOF " + next).split(" ", -1));
    sleepMillis(1000);

    assertThat(middle.infoNumber("clients", "blocked_clients")).isZero();
  }
}
