package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.Traffic;
import dev.millrace.process.SlowLink;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.LiveServer;
import dev.millrace.tools.store.FakeS3;
import dev.millrace.tools.store.MemoryStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that {@code millrace backup} resumes the download of a base snapshot after a disconnect.
 */
@Tag("server")
@Timeout(120)
class ResumedBaseTest {
  private static final int BASE_BYTES = 3 << 20;

  @TempDir Path root;
  private final FakeS3 s3 = new FakeS3(new MemoryStore());
  private LiveServer master;
  private SlowLink link;

  ResumedBaseTest() throws IOException {}

  @BeforeEach
  void start() throws Exception {
    master =
        new LiveServer(
            Files.createDirectory(root.resolve("master")),
            "--enable-debug-command",
            "yes",
            "--repl-compression",
            "zstd");
    Traffic.set(master.port(), "key", Integer.MAX_VALUE, 1000, BASE_BYTES);
    link = SlowLink.to(master.port(), 1L << 32);
  }

  @AfterEach
  void stop() throws IOException {
    link.close();
    master.close();
    s3.close();
  }

  private String destination(String kind) {
    return kind.equals("bucket") ? "s3://backups/prod" : root.resolve("backup").toString();
  }

  private CommandLineRun run(String kind, Object... arguments) {
    List<Object> all = new ArrayList<>(List.of(arguments));
    if (kind.equals("bucket")) {
      all.addAll(s3.options());
    }
    return CommandLineRun.of(all.toArray());
  }

  private CommandLineRun backUp(String kind, String... options) {
    List<Object> all =
        new ArrayList<>(List.of("backup", "127.0.0.1:" + link.port(), destination(kind), "--once"));
    all.addAll(List.of(options));
    return run(kind, all.toArray());
  }

  /** Runs one backup, and breaks its connection once, halfway through the base snapshot. */
  private void backUpWithDisconnect(String kind, String... options) throws Exception {
    long end = link.forwardedBytes() + BASE_BYTES / 2;
    link.failAfter(BASE_BYTES / 2);
    FutureTask<CommandLineRun> backup = new FutureTask<>(() -> backUp(kind, options));
    Thread.ofPlatform().start(backup);
    await()
        .atMost(Duration.ofSeconds(60))
        .pollInterval(Duration.ofMillis(5))
        .until(() -> link.forwardedBytes() >= end);
    link.closeConnections();
    link.heal();
    assertThat(backup.get().status()).as(backup.get().err()).isZero();
  }

  private static Object digest(LiveServer server) {
    return server.client().sendCommand(() -> "DEBUG".getBytes(StandardCharsets.US_ASCII), "DIGEST");
  }

  private void expectRestorable(String kind, int fullSyncs) throws Exception {
    assertThat(master.client().info("everything"))
        .contains("sync_full:" + fullSyncs + "\r", "repl_resumed_bases:1\r");
    assertThat(run(kind, "aof", "verify", destination(kind)).out()).contains("Intact");
    Path restored = root.resolve("restored");
    assertThat(run(kind, "restore", destination(kind), restored).status()).isZero();
    try (LiveServer copy = new LiveServer(restored, "--enable-debug-command", "yes")) {
      assertThat(digest(copy)).isEqualTo(digest(master));
    }
  }

  @Test
  void theNextRunShouldResumeAPartialSnapshot() throws Exception {
    link.failAfter(BASE_BYTES / 2);
    assertThat(backUp("directory", "--compress").status()).isNotZero();
    master.client().set("after", "the break");
    link.heal();

    CommandLineRun second = backUp("directory", "--compress");

    assertThat(second.out() + second.err()).contains("resuming at byte");
    expectRestorable("directory", 1);
  }

  @Test
  void aSnapshotDownloadShouldResumeDespiteALeftoverTempFile() throws Exception {
    Path backup = Files.createDirectory(root.resolve("backup"));
    Files.write(
        backup.resolve("temp-partial-" + "a".repeat(40) + "-7-999999-00000000.rdb"),
        new byte[300_000]);

    backUpWithDisconnect("directory");

    expectRestorable("directory", 1);
  }

  @Test
  void aSnapshotUploadToS3ShouldResumeAfterTheMasterDisconnects() throws Exception {
    backUpWithDisconnect("bucket");

    assertThat(link.forwardedBytes()).isLessThan(BASE_BYTES * 5L / 4);
    expectRestorable("bucket", 1);
  }

  @ParameterizedTest
  @Tag("long")
  @ValueSource(strings = {"directory", "bucket"})
  void shouldResumePeriodicSnapshotsAfterADisconnect(String kind) throws Exception {
    assertThat(backUp(kind).status()).isZero();
    master.client().set("after", "the first base");
    long dueMillis = System.currentTimeMillis() + 2000;
    await().until(() -> System.currentTimeMillis() > dueMillis);

    backUpWithDisconnect(kind, "--base-every", "1s");

    assertThat(run(kind, "backup", "status", destination(kind)).out()).contains("bases: 2");
    expectRestorable(kind, 2);
  }
}
