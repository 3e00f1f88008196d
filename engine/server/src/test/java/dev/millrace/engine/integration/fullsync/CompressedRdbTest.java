package dev.millrace.engine.integration.fullsync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.zstd.Envelope;
import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.integration.Zstd;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.ScriptedMaster;
import dev.millrace.engine.testing.Traffic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests Valkey 9.2's compressed RDB format, using a Redis RDB compressed with the zstd program. */
@Timeout(120)
@Tag("server")
@Tag("long")
class CompressedRdbTest {
  private static byte[] compressed = {};
  private static String digest = "";

  @TempDir Path directory;

  @BeforeAll
  static void save(@TempDir Path scratch) throws IOException {
    try (RealRedis redis = RealRedis.startIn(scratch, "--enable-debug-command", "yes")) {
      Traffic.set(redis.port(), "k", 3000, 1000, 3_000_000);
      redis.client().call("SAVE");
      digest = redis.digest();
    }
    byte[] plain = Files.readAllBytes(scratch.resolve("dump.rdb"));
    // Zero the CRC64, so that only the zstd frame checksum protects the data.
    Arrays.fill(plain, plain.length - Long.BYTES, plain.length, (byte) 0);
    compressed = Zstd.wrap(scratch, Envelope.RDB, plain);
  }

  @Test
  void aCompressedRdbFileIsDecompressedForRedisReplicas() throws IOException {
    Files.write(directory.resolve("dump.rdb"), compressed);

    assertServedToStockRedis(InProcessServer.start(directory));
  }

  @Test
  void aCompressedAofBaseIsDecompressedForRedisReplicas() throws IOException {
    writeAof(compressed);

    assertServedToStockRedis(InProcessServer.start(directory));
  }

  @Test
  void aCompressedFullSyncIsStoredUncompressed() {
    try (ScriptedMaster master =
        ScriptedMaster.start(ScriptedMaster.fullSync("a".repeat(40), 0, compressed))) {
      InProcessServer replica = InProcessServer.start(directory);
      replica.follow(master.port());
      Followers.awaitLink(replica);
      assertServedToStockRedis(replica);
    }
    try (RealRedis redis =
        RealRedis.startIn(directory, "--appendonly", "yes", "--enable-debug-command", "yes")) {
      assertThat(redis.digest()).isEqualTo(digest);
    }
  }

  @Test
  void lz4IsRejectedWithAnErrorNamingTheDirective() throws IOException {
    byte[] lz4 = compressed.clone();
    lz4[4] = 1;
    Files.write(directory.resolve("dump.rdb"), lz4);

    assertRefused(
        "dump.rdb: the RDB is compressed with LZ4, which Millrace cannot read: set rdbcompression");
  }

  @Test
  void startupFailsIfACompressedRdbHasAFlippedBit() throws IOException {
    byte[] flipped = compressed.clone();
    flipped[flipped.length - 100] ^= 1;
    Files.write(directory.resolve("dump.rdb"), flipped);

    assertRefused("dump.rdb: the RDB is corrupt (zstd frame at byte 7");
  }

  @Test
  void trailingBytesAfterACompressedRdbAreRejected() throws IOException {
    writeAof(Arrays.copyOf(compressed, compressed.length + 20));

    assertRefused("the RDB is corrupt (zstd frame at byte " + compressed.length);
  }

  private void writeAof(byte[] base) throws IOException {
    Path aof = Files.createDirectory(directory.resolve("appendonlydir"));
    Files.write(aof.resolve("appendonly.aof.1.base.rdb"), base);
    Files.writeString(aof.resolve("appendonly.aof.1.incr.aof"), "");
    Files.writeString(
        aof.resolve("appendonly.aof.manifest"),
        "file appendonly.aof.1.base.rdb seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n");
  }

  private void assertRefused(String message) {
    assertThatThrownBy(() -> InProcessServer.start(directory).close())
        .hasStackTraceContaining(message);
  }

  private static void assertServedToStockRedis(InProcessServer server) {
    try (server;
        RealRedis replica = Followers.stock(server.port())) {
      Followers.awaitEqual(server, replica);
      assertThat(replica.digest()).isEqualTo(digest);
    }
  }
}
