package dev.millrace.engine.integration.link;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.zstd.Envelope;
import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.integration.Zstd;
import dev.millrace.engine.testing.Certificates;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.ScriptedMaster;
import dev.millrace.engine.testing.Traffic;
import dev.millrace.process.ServerProcess;
import dev.millrace.process.SlowLink;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests replication over a link that is compressed with {@code repl-compression}. */
@Timeout(180)
@Tag("server")
class CompressedLinkTest {
  private static final String ID = "a".repeat(40);
  private static final int MEGABYTE = 1 << 20;
  private static final long FAST = 1L << 32;

  @TempDir Path directory;

  @Test
  void l1_everyPhaseOfReplicationIsCompressed() {
    try (InProcessServer master = InProcessServer.start(compressing());
        InProcessServer replica = InProcessServer.start(compressing())) {
      replicateAndCatchUp(master, master.port(), replica);
    }
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(
      strings = {"--repl-rdb-channel no", "--appendonly no", "--repl-diskless-load disabled"})
  void everyKindOfFullSyncIsCompressed(String directive) {
    String[] arguments = compressing(directive.split(" "));
    try (InProcessServer master = InProcessServer.start(arguments);
        InProcessServer replica = InProcessServer.start(arguments)) {
      replicateAndCatchUp(master, master.port(), replica);
    }
  }

  @Tag("long")
  @Test
  void bytesAreCompressedBeforeTlsEncryptsThem() throws Exception {
    Certificates certificates = new Certificates(directory.resolve("certificates"));
    String[] arguments = compressing("--tls-replication", "yes");
    int port = ServerProcess.freePort();
    try (InProcessServer master =
            InProcessServer.start(certificates.serverArguments(port, arguments));
        InProcessServer replica =
            InProcessServer.start(
                certificates.serverArguments(ServerProcess.freePort(), arguments))) {
      replicateAndCatchUp(master, port, replica);
    }
  }

  private static void replicateAndCatchUp(
      InProcessServer master, int port, InProcessServer replica) {
    try (SlowLink link = SlowLink.to(port, FAST)) {
      writeText(master, "base", MEGABYTE);
      replica.follow(link.port());
      Followers.awaitEqual(master, replica);
      writeText(master, "live", MEGABYTE / 8);
      assertThat(master.client().text("WAIT", 1, 0)).contains("1");
      link.failAfter(0);
      writeText(master, "missed", 3 * MEGABYTE);
      link.heal();
      Followers.awaitEqual(master, replica);

      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
      assertThat(master.infoNumber("replication", "repl_bytes_from_base")).isGreaterThan(MEGABYTE);
      assertThat(master.infoNumber("replication", "repl_bytes_from_log")).isGreaterThan(MEGABYTE);
      assertThat(master.infoNumber("replication", "repl_compressed_plain_bytes"))
          .isGreaterThan(4 * MEGABYTE);
      assertThat(master.infoNumber("replication", "repl_compressed_sent_bytes"))
          .isLessThan(MEGABYTE / 2);
      assertThat(master.infoNumber("stats", "total_net_repl_output_bytes"))
          .isLessThan(MEGABYTE / 2);
      assertThat(link.forwardedBytes()).isLessThan(MEGABYTE / 2);
      assertThat(master.infoField("replication", "slave0")).contains(",compression=zstd,");
      assertThat(replica.infoField("replication", "master_link_compression")).isEqualTo("zstd");
    }
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"no", "yes"})
  void compressedSegmentsAreSentWithoutRecompression(String tls) throws Exception {
    Certificates certificates = new Certificates(directory.resolve("certificates"));
    String[] arguments = compressing("--aof-compression", "yes", "--tls-replication", tls);
    int tlsPort = ServerProcess.freePort();
    try (InProcessServer master =
            InProcessServer.start(certificates.serverArguments(tlsPort, arguments));
        InProcessServer replica =
            InProcessServer.start(
                certificates.serverArguments(ServerProcess.freePort(), arguments));
        SlowLink link = SlowLink.to(tls.equals("yes") ? tlsPort : master.port(), FAST)) {
      replica.follow(link.port());
      Followers.awaitLink(replica);
      writeText(master, "old", 100_000);
      Followers.awaitEqual(master, replica);
      link.failAfter(0);
      Followers.killLinks(master);
      writeText(master, "missed", 8 * MEGABYTE);
      master.client().call("BGREWRITEAOF");
      await()
          .atMost(Followers.TIMEOUT)
          .until(() ->
              master.infoNumber("replication", "log_compressed_segments")
                  == master.infoNumber("replication", "log_segments") - 1);
      master.client().call("CONFIG", "RESETSTAT");
      link.heal();
      Followers.awaitEqual(master, replica);

      assertThat(master.infoNumber("stats", "sync_full")).isZero();
      long sent = master.infoNumber("replication", "repl_compressed_sent_bytes");
      assertThat(master.infoNumber("replication", "repl_compressed_stored_bytes"))
          .isBetween(sent * 9 / 10, sent - 1);
    }
  }

  @Tag("long")
  @Test
  void l7_incompressibleDataHasUnderTwoPercentOverhead() {
    try (InProcessServer master =
            InProcessServer.start(compressing("--repl-backlog-size", "64mb"));
        InProcessServer replica = InProcessServer.start(compressing());
        SlowLink link = SlowLink.to(master.port(), 8 * MEGABYTE)) {
      replica.follow(link.port());
      Followers.awaitEqual(master, replica);
      Traffic.set(master.port(), "random", 3000, 10_000, 30 * MEGABYTE);
      Followers.awaitEqual(master, replica);

      assertThat(master.infoNumber("stats", "sync_partial_ok")).isZero();
      assertThat(master.infoNumber("replication", "repl_bytes_from_backlog"))
          .isGreaterThan(29 * MEGABYTE);
      assertThat(link.forwardedBytes()).isLessThan(master.offset() * 102 / 100);
    }
  }

  @Tag("long")
  @Test
  void bothEndsMustEnableCompressionBeforeConnecting() {
    try (RealRedis first =
            RealRedis.start("--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0");
        InProcessServer master = InProcessServer.start(compressing());
        InProcessServer replica = InProcessServer.start();
        RealRedis stock = Followers.stock(master.port())) {
      master.follow(first.port());
      replica.follow(master.port());
      Traffic.set(first.port(), "k", 100, 1000, 100_000);
      Followers.awaitEqual(first, master, replica, stock);
      assertThat(replica.client().text("CONFIG", "SET", "repl-compression", "yes")).contains("OK");
      Traffic.set(first.port(), "l", 100, 1000, 100_000);
      Followers.awaitEqual(first, master, replica, stock);
      assertThat(master.infoNumber("replication", "repl_compressed_sent_bytes")).isZero();

      Followers.killLinks(master);
      Traffic.set(first.port(), "m", 100, 1000, 100_000);
      Followers.awaitEqual(first, master, replica, stock);

      assertThat(replica.info("replication")).containsKey("master_link_compression");
      assertThat(master.info("replication")).doesNotContainKey("master_link_compression");
      assertThat(master.client().wire("CONFIG", "SET", "repl-compression", "gzip"))
          .contains("must be one of the following: auto, no, yes, zstd");
    }
  }

  @Tag("long")
  @Test
  void dataSentToAValkeyReplicaCanBeDecompressedByTheZstdTool() throws IOException {
    try (InProcessServer master =
            InProcessServer.start(compressing("--repl-ping-replica-period", "999"));
        RespClient peer = RespClient.connect(master.port())) {
      writeText(master, "base", MEGABYTE);
      master.client().call("HSETEX", "expiring", "EX", 1000, "FIELDS", 1, "field", "value");
      peer.call("REPLCONF", "version", "9.2.0", "capa", "eof", "capa", "zstd", "capa", "lz4");
      peer.send("PSYNC", "?", "-1");
      long offset = Long.parseLong(nextLine(peer).split(" ", -1)[2]);
      String mark = nextLine(peer).substring("$EOF:".length());
      master.client().call("SET", "after", "base");
      StringBuilder received = new StringBuilder();
      while (received.indexOf(mark, Math.max(0, received.length() - mark.length())) < 0) {
        received.append((char) (peer.readBytes(1)[0] & 0xff));
      }
      String frames = received.substring(0, received.length() - mark.length());

      assertThat(frames).containsOnlyOnce(new String(new byte[] {0x28, -75, 0x2f, -3}, ISO_8859_1));
      assertThat(Zstd.unwrap(directory, Envelope.RDB, frames.getBytes(ISO_8859_1)))
          .asString(ISO_8859_1)
          .startsWith("VALKEY")
          .hasSize((int) master.infoNumber("replication", "repl_bytes_from_base"));
      assertThat(peer.hasInput()).as("input before the first ACK").isFalse();

      int baseBytes = frames.length() - Envelope.RDB.bytes().length;
      peer.send("REPLCONF", "ACK", offset);
      await()
          .until(() -> master.infoNumber("replication", "repl_compressed_sent_bytes") > baseBytes);
      long streamBytes = master.infoNumber("replication", "repl_compressed_sent_bytes") - baseBytes;
      byte[] stream = peer.readBytes(Envelope.STREAM.bytes().length + (int) streamBytes);
      assertThat(Zstd.unwrap(directory, Envelope.STREAM, stream))
          .asString(ISO_8859_1)
          .endsWith(set("after", "base"))
          .hasSize((int) (master.offset() - offset));
    }
  }

  @Tag("long")
  @Test
  void aCorruptFrameIsDiscardedAndRequestedAgain() throws IOException {
    byte[] good = Zstd.wrap(directory, Envelope.STREAM, set("a", "1").getBytes(ISO_8859_1));
    byte[] bad = Zstd.frame(directory, set("b", "2").getBytes(ISO_8859_1));
    bad[bad.length - 7] ^= 1;
    try (ScriptedMaster master =
            ScriptedMaster.start(
                fullSyncThen(link -> {
                  link.send(good);
                  link.send(bad);
                }),
                link -> {
                  link.handshake();
                  // The retry comes at once, and its failure would replace the reason.
                  link.readUntilClosed();
                });
        InProcessServer replica = InProcessServer.start(compressing())) {
      replica.follow(master.port());
      await()
          .until(() ->
              replica
                  .info("replication")
                  .getOrDefault("master_link_down_reason", "")
                  .contains(
                      "the replication stream is corrupt (zstd frame at byte " + good.length));
      await().until(() -> master.syncRequests().size() == 2);

      assertThat(master.syncRequests().getLast())
          .isEqualTo("PSYNC " + ID + " " + (set("a", "1").length() + 1));
      assertThat(replica.client().text("GET", "a")).contains("1");
      assertThat(replica.client().call("GET", "b")).isNull();
    }
  }

  @Tag("long")
  @Test
  void l5_aCorruptFrameForcesAFullSyncIfPartOfItWasAlreadyApplied() throws IOException {
    byte[] command = set("a", "1").getBytes(ISO_8859_1);
    ByteArrayOutputStream open = new ByteArrayOutputStream();
    open.writeBytes(Envelope.STREAM.bytes());
    // Start a zstd frame and leave it unfinished: a header (checksum flag set, no content size),
    // then a non-final raw block.
    open.writeBytes(new byte[] {0x28, -75, 0x2f, -3, 4, 0x48, (byte) (command.length << 3), 0, 0});
    open.writeBytes(command);
    CountDownLatch applied = new CountDownLatch(1);
    try (ScriptedMaster master =
            ScriptedMaster.start(
                fullSyncThen(link -> {
                  link.send(open.toByteArray());
                  applied.await();
                  link.send(new byte[] {1, 0, 0, 0, 0, 0, 0});
                }),
                ScriptedMaster.Link::handshake);
        InProcessServer replica = InProcessServer.start(compressing())) {
      replica.follow(master.port());
      await().until(() -> replica.offset() == command.length);
      applied.countDown();
      await().until(() -> master.syncRequests().size() == 2);

      assertThat(master.syncRequests().getLast()).isEqualTo("PSYNC ? -1");
    }
  }

  /**
   * Defines the behavior of a fake master. The master starts with a full sync at offset 0. It sends
   * a compressed RDB, as Valkey does in a disk-based sync.
   *
   * @param stream what the master does after the full sync
   */
  private ScriptedMaster.Script fullSyncThen(ScriptedMaster.Script stream) throws IOException {
    byte[] empty = Arrays.copyOf("REDIS0010\377".getBytes(ISO_8859_1), 18);
    byte[] rdb = Zstd.wrap(Files.createTempDirectory(directory, "rdb"), Envelope.RDB, empty);
    return link -> {
      link.handshake();
      link.send("+FULLRESYNC " + ID + " 0\r\n");
      link.sendDataset(rdb);
      stream.serve(link);
      link.readUntilClosed();
    };
  }

  private static String nextLine(RespClient peer) {
    StringBuilder line = new StringBuilder();
    while (line.toString().isBlank() || line.charAt(line.length() - 1) != '\n') {
      line.append((char) peer.readBytes(1)[0]);
    }
    return line.toString().strip();
  }

  private static String set(String key, String value) {
    return "*3\r\n$3\r\nSET\r\n$%d\r\n%s\r\n$%d\r\n%s\r\n"
        .formatted(key.length(), key, value.length(), value);
  }

  private static void writeText(InProcessServer server, String prefix, int bytes) {
    for (int i = 0; i < bytes / 8000 + 1; i++) {
      server.client().call("SET", prefix + i, "%s %07d;".formatted("visitor", i).repeat(500));
    }
  }

  private static String[] compressing(String... more) {
    String always =
        "--repl-compression zstd --rdbcompression no --repl-backlog-size 256kb --aof-segment-size 1mb";
    return Stream.concat(Stream.of(always.split(" ")), Stream.of(more)).toArray(String[]::new);
  }
}
