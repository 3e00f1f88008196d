package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.LiveServer;
import dev.millrace.tools.store.FakeS3;
import dev.millrace.tools.store.MemoryStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A restore to "now" has every earlier write, or fails. */
@Tag("server")
@Timeout(120)
class RestoreToNowTest {
  private static final String BUCKET = "s3://backups/now";

  @TempDir Path data;
  @TempDir Path directory;

  @Test
  void shouldWaitForTheShardsOfARunningBackup() throws Exception {
    try (LiveServer node =
        new LiveServer(data, "--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0")) {
      node.client().clusterAddSlotsRange(0, 16383);
      try (RunningBackup backup = new RunningBackup(node.port(), directory)) {
        backup.awaitCaughtUp();
        await()
            .atMost(Duration.ofSeconds(60))
            .until(() -> node.client().clusterInfo().contains("state:ok"));
        node.client().set("latest", "1");
        assertHasLatest(CommandLineRun.of("restore", directory, "--dry-run", "--to", "now"));
      }
    }
  }

  @Test
  void shouldWaitForTheNextUploadToABucket() throws Exception {
    try (LiveServer master = new LiveServer(data, "--repl-diskless-sync-delay", "0");
        FakeS3 s3 = new FakeS3(new MemoryStore())) {
      String address = "127.0.0.1:" + master.port();
      assertThat(run(s3, "backup", address, BUCKET, "--once").status()).isZero();
      Thread backup =
          Thread.ofPlatform().start(() -> run(s3, "backup", address, BUCKET, "--upload-every=2s"));
      try {
        master.client().set("latest", "1");
        assertHasLatest(run(s3, "restore", BUCKET, "--dry-run", "--to", "now"));
      } finally {
        backup.interrupt();
        backup.join();
      }
    }
  }

  @Test
  void shouldRefuseABackupThatHasStopped() throws Exception {
    ModelMaster master = new ModelMaster();
    try (SteppedBackup backup = new SteppedBackup(master, directory)) {
      backup.step();
      master.tick(1);
      backup.step();
    }
    assertThat(CommandLineRun.of("restore", directory, "--dry-run", "--to", "now").err())
        .contains("is after the end of the backup");
  }

  private static CommandLineRun run(FakeS3 s3, String... arguments) {
    return CommandLineRun.of(Stream.concat(Stream.of(arguments), s3.options().stream()).toArray());
  }

  private static void assertHasLatest(CommandLineRun run) {
    assertThat(run.out()).as(run.err()).contains("db 0  latest");
  }
}
