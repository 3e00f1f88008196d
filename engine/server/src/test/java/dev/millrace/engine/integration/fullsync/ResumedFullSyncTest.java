package dev.millrace.engine.integration.fullsync;

import static dev.millrace.engine.integration.BrokenSync.beginAndBreak;
import static dev.millrace.engine.integration.BrokenSync.breakAfter;
import static dev.millrace.engine.integration.BrokenSync.partialBases;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.BrokenSync;
import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.Certificates;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.Traffic;
import dev.millrace.process.ServerProcess;
import dev.millrace.process.SlowLink;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that an interrupted full sync between Millrace servers resumes where it stopped. */
@Tag("server")
@Timeout(120)
class ResumedFullSyncTest {
  private static final int BASE_BYTES = 4 << 20;
  private static final long FAST = 1L << 32;

  @TempDir Path root;
  private final List<AutoCloseable> started = new ArrayList<>();

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable each : started.reversed()) {
      each.close();
    }
  }

  private <T extends AutoCloseable> T own(T resource) {
    started.add(resource);
    return resource;
  }

  private InProcessServer start(String name, String... arguments) throws IOException {
    return own(InProcessServer.start(Files.createDirectory(root.resolve(name)), arguments));
  }

  /** Such a master keeps a third base only for a replica, not for a restore. */
  private InProcessServer startWithRoomForOneOldBase() throws IOException {
    return start("master", "--aof-retention-size", Long.toString(2L * BASE_BYTES));
  }

  private static String[] args(String text) {
    return text.isEmpty() ? new String[0] : text.split(" ", -1);
  }

  private SlowLink fill(Peer master) {
    Traffic.set(master.port(), "key", Integer.MAX_VALUE, 1000, BASE_BYTES);
    return own(SlowLink.to(master.port(), FAST));
  }

  private static String resyncs(Peer master) {
    return master.client().text("MILLRACE", "RESYNCS");
  }

  private static long fullSyncs(Peer master) {
    return master.infoNumber("stats", "sync_full");
  }

  private static long resumptions(Peer master) {
    return master.infoNumber("replication", "repl_resumed_bases");
  }

  /**
   * Runs a full sync, interrupts it twice, and checks that it resumes each time.
   *
   * <p>The master gets a write after each interruption. This proves that the transfer also resumes
   * when the snapshot is no longer up to date.
   */
  private static void syncThroughTwoBreaks(Peer master, SlowLink link, Peer replica) {
    beginAndBreak(link, BASE_BYTES / 3, replica);
    master.client().text("INCR", "breaks");
    breakAfter(link, BASE_BYTES / 3, replica);
    master.client().text("INCR", "breaks");
    link.heal();

    Followers.awaitEqual(master, replica);
    assertThat(fullSyncs(master)).isEqualTo(1);
    assertThat(resumptions(master)).isEqualTo(2);
    assertThat(link.forwardedBytes()).isLessThan(BASE_BYTES * 4L / 3);
  }

  @Test
  void aFullSyncResumesAfterEachDisconnect() throws IOException {
    InProcessServer master = start("master");
    InProcessServer replica = start("replica");
    SlowLink link = fill(master);

    syncThroughTwoBreaks(master, link, replica);

    assertThat(resyncs(master)).contains("base-resumed");
    assertThat(partialBases(replica.logDirectory())).isEmpty();
    Path base = BrokenSync.files(replica.logDirectory(), "base-").getFirst();
    assertThat(base).hasSameBinaryContentAs(master.logDirectory().resolve(base.getFileName()));
    await().until(() -> BrokenSync.files(master.logDirectory(), "claim-").isEmpty());
    replica.stop();
    replica.restart();
    assertThat(replica.digest()).isEqualTo(master.digest());
  }

  @ParameterizedTest
  @Tag("long")
  @CsvSource({
    "--appendonly no,''",
    "'',--appendonly no",
    "'',--repl-diskless-load disabled",
    "'',--repl-diskless-load on-empty-db",
    "'',--repl-rdb-channel no",
    "--repl-compression zstd,--repl-compression zstd",
    "--repl-compression zstd,--repl-compression zstd --repl-rdb-channel no",
    "'',--repl-apply-delay 1"
  })
  void aFullSyncResumesInEveryConfiguration(String masterOptions, String replicaOptions)
      throws IOException {
    InProcessServer master = start("master", args(masterOptions));
    InProcessServer replica = start("replica", args(replicaOptions));
    replica.client().text("SET", "old", "data");

    syncThroughTwoBreaks(master, fill(master), replica);
  }

  @Test
  @Tag("long")
  void aFullSyncResumesOverTls() throws Exception {
    Certificates certificates = new Certificates(root.resolve("certificates"));
    int port = ServerProcess.freePort();
    InProcessServer master =
        start("master", certificates.serverArguments(port, "--tls-replication", "yes"));
    InProcessServer replica =
        start(
            "replica",
            certificates.serverArguments(ServerProcess.freePort(), "--tls-replication", "yes"));
    Traffic.set(master.port(), "key", Integer.MAX_VALUE, 1000, BASE_BYTES);

    syncThroughTwoBreaks(master, own(SlowLink.to(port, FAST)), replica);
  }

  @Test
  @Tag("long")
  void aSubReplicaResumesAnInterruptedFullSync() throws IOException {
    InProcessServer master = start("master");
    InProcessServer middle = start("middle");
    InProcessServer last = start("last");
    middle.follow(fill(master).port());
    Followers.awaitEqual(master, middle);
    SlowLink link = own(SlowLink.to(middle.port(), FAST));

    beginAndBreak(link, BASE_BYTES / 2, last);
    master.client().text("SELECT", "3");
    master.client().text("INCR", "breaks");
    link.heal();

    Followers.awaitEqual(master, middle, last);
    assertThat(fullSyncs(middle)).isEqualTo(1);
    assertThat(resumptions(middle)).isEqualTo(1);
  }

  private static void writePeak(Peer master) {
    for (int round = 0; round < 4; round++) {
      Traffic.set(master.port(), "peak" + round, 10, 1000, 100_000);
      BrokenSync.rewrite(master);
    }
  }

  @Test
  void aFullSyncResumesAfterAofRewritesAndRestarts() throws IOException {
    InProcessServer master = startWithRoomForOneOldBase();
    InProcessServer replica = start("replica");
    SlowLink link = fill(master);
    beginAndBreak(link, BASE_BYTES / 2, replica);

    writePeak(master);
    master.stop();
    replica.stop();
    master.restart();
    writePeak(master);
    link.heal();
    replica.restart("--replicaof", "127.0.0.1", Integer.toString(link.port()));

    Followers.awaitEqual(master, replica);
    assertThat(fullSyncs(master)).isZero();
    assertThat(link.forwardedBytes()).isLessThan(BASE_BYTES * 3L / 2);
    await().until(() -> BrokenSync.files(master.logDirectory(), "base-").size() == 2);
  }

  @Test
  @Tag("long")
  void aFullSyncResumesAfterEitherServerCrashes() {
    LiveServer master = own(LiveServer.start());
    LiveServer replica = own(LiveServer.start());
    SlowLink link = fill(master);
    beginAndBreak(link, BASE_BYTES / 3, replica);
    writePeak(master);
    await().until(() -> !BrokenSync.files(master.logDirectory(), "claim-").isEmpty());

    master.kill();
    master.restart();
    breakAfter(link, BASE_BYTES / 3, replica);
    replica.kill();
    link.heal();
    replica.restart("--replicaof", "127.0.0.1", Integer.toString(link.port()));

    Followers.awaitEqual(master, replica);
    assertThat(fullSyncs(master)).isZero();
    assertThat(resumptions(master)).isEqualTo(2);
  }

  @Test
  void l5_aFullSyncStartsOverIfTheSnapshotWasReplaced() throws IOException {
    InProcessServer master = start("master", "--repl-ping-replica-period", "3600");
    InProcessServer replica = start("replica");
    SlowLink link = fill(master);
    beginAndBreak(link, BASE_BYTES / 2, replica);

    BrokenSync.rewrite(master);
    link.heal();

    Followers.awaitEqual(master, replica);
    assertThat(resyncs(master)).contains("holds a different base at that offset");
    assertThat(resumptions(master)).isZero();
  }

  @Test
  @Tag("long")
  void l5_aFullSyncStartsOverAfterAFailover() throws IOException {
    InProcessServer master = start("master");
    InProcessServer successor = start("successor");
    InProcessServer replica = start("replica");
    successor.follow(master.port());
    Followers.awaitLink(successor);
    SlowLink link = fill(master);
    beginAndBreak(link, BASE_BYTES / 2, replica);
    Followers.awaitEqual(master, successor);

    successor.client().text("REPLICAOF", "NO", "ONE");
    successor.client().text("SET", "after", "failover");
    replica.follow(successor.port());

    Followers.awaitEqual(successor, replica);
    assertThat(resyncs(successor)).contains("it cannot resume the base");
    assertThat(partialBases(replica.logDirectory())).isEmpty();
  }

  @Test
  void l5_aCorruptPartialRdbIsNeverInstalled() throws IOException {
    // The replica verifies a resumed transfer separately from the RDB checksum. Disable the RDB
    // checksum, to test that this verification alone detects the corruption.
    InProcessServer master = start("master", "--rdbchecksum", "no");
    InProcessServer replica = start("replica", "--rdbchecksum", "no");
    replica.client().text("SET", "old", "data");
    long offset = replica.offset();
    SlowLink link = fill(master);
    beginAndBreak(link, BASE_BYTES / 2, replica);
    Path partial = partialBases(replica.logDirectory()).getFirst();
    byte[] bytes = Files.readAllBytes(partial);
    bytes[new String(bytes, StandardCharsets.ISO_8859_1).indexOf("key:") + 500] ^= 1;
    Files.write(partial, bytes);

    breakAfter(link, BASE_BYTES, replica);

    assertThat(resumptions(master)).isEqualTo(1);
    assertThat(replica.offset()).isEqualTo(offset);
    assertThat(replica.client().text("GET", "old")).isEqualTo("data");
    link.heal();
    Followers.awaitEqual(master, replica);
  }

  @Test
  @Tag("long")
  void aPartialResyncDeletesTheIncompleteRdb() throws IOException {
    InProcessServer first = start("first");
    InProcessServer other = start("other");
    InProcessServer replica = start("replica");
    first.client().text("SET", "of", "first");
    replica.follow(first.port());
    Followers.awaitEqual(first, replica);
    beginAndBreak(fill(other), BASE_BYTES / 2, replica);
    assertThat(partialBases(replica.logDirectory())).hasSize(1);

    replica.follow(first.port());

    Followers.awaitEqual(first, replica);
    assertThat(fullSyncs(first)).isEqualTo(1);
    assertThat(partialBases(replica.logDirectory())).isEmpty();
  }

  @Test
  @Tag("long")
  void anInterruptedSyncStartsOverIfTheNewMasterIsStockRedis() throws IOException {
    InProcessServer master = start("master");
    InProcessServer replica = start("replica");
    RealRedis stock =
        own(RealRedis.start("--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0"));
    stock.client().text("SET", "of", "stock");
    beginAndBreak(fill(master), BASE_BYTES / 2, replica);

    replica.follow(stock.port());

    Followers.awaitEqual(stock, replica);
    assertThat(partialBases(replica.logDirectory())).isEmpty();
  }

  @Test
  @Tag("long")
  void theSnapshotOfAnAbandonedSyncIsDeletedAfterTheGracePeriod() throws IOException {
    InProcessServer master = startWithRoomForOneOldBase();
    beginAndBreak(fill(master), BASE_BYTES / 2, start("replica"));
    writePeak(master);
    assertThat(BrokenSync.files(master.logDirectory(), "base-")).hasSize(3);

    master.client().text("CONFIG", "SET", "aof-retention-grace", "0");

    await().until(() -> BrokenSync.files(master.logDirectory(), "base-").size() == 2);
    await().until(() -> BrokenSync.files(master.logDirectory(), "claim-").isEmpty());
  }

  @Test
  void aMalformedResumeRequestIsRefused() throws IOException {
    assertThat(start("master").client().wire("REPLCONF", "resume-base", "base-7.rdb:3"))
        .startsWith("-ERR REPLCONF resume-base takes");
  }

  @Test
  @Tag("long")
  @Timeout(900)
  void tenDisconnectsCauseLittleExtraTraffic() {
    long bytes = Long.getLong("millrace.baseMegabytes", 1024) << 20;
    LiveServer master = own(LiveServer.startFast("--auto-aof-rewrite-percentage", "0"));
    LiveServer replica = own(LiveServer.startFast());
    Traffic.set(master.port(), "key", Integer.MAX_VALUE, 10_000, bytes);
    SlowLink link = own(SlowLink.to(master.port(), FAST));

    beginAndBreak(link, bytes / 10, replica);
    for (int tenth = 2; tenth <= 10; tenth++) {
      master.client().text("INCR", "breaks");
      breakAfter(link, bytes / 10, replica);
    }
    link.heal();

    Followers.awaitOffset(master, replica);
    assertThat(replica.digest()).isEqualTo(master.digest());
    long baseBytes = master.infoNumber("persistence", "aof_base_size");
    long sentBytes = master.infoNumber("replication", "repl_bytes_from_base");
    System.out.printf(
        "A base of %d bytes, resumed %d times: %d bytes sent, %d carried%n",
        baseBytes, resumptions(master), sentBytes, link.forwardedBytes());
    assertThat(master.log()).containsOnlyOnce("wrote an AOF base");
    assertThat(resumptions(master)).isEqualTo(10);
    assertThat(sentBytes).isBetween(baseBytes, baseBytes * 11 / 10);
  }
}
