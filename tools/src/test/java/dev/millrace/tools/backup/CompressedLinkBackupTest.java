package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.LiveServer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code millrace backup --compress}. */
@Tag("server")
@Tag("long")
@Timeout(120)
class CompressedLinkBackupTest {
  private static final String VALUE = "compressible ".repeat(50_000);

  @TempDir Path root;

  @Test
  void shouldResumeABackupOverACompressedLink() throws Exception {
    Path backup = root.resolve("backup");
    Path data = Files.createDirectory(root.resolve("node"));
    try (LiveServer master =
        new LiveServer(data, "--repl-compression", "zstd", "--rdbcompression", "no")) {
      master.client().set("base", VALUE);
      try (RunningBackup running = new RunningBackup(master.port(), backup, "--compress")) {
        running.awaitCaughtUp();
        master.client().set("live", VALUE);
        running.awaitCaughtUp();
      }
      master.client().set("missed", VALUE);
      CommandLineRun resumed =
          CommandLineRun.of("backup", "127.0.0.1:" + master.port(), backup, "--compress", "--once");

      assertThat(resumed.status()).as(resumed.err()).isZero();
      assertThat(master.client().info("stats"))
          .contains("sync_full:1\r")
          .containsPattern("total_net_repl_output_bytes:\\d{1,4}\r");
    }
    Path restored = root.resolve("restored");
    assertThat(CommandLineRun.of("restore", backup, restored).status()).isZero();
    try (LiveServer copy = new LiveServer(restored)) {
      assertThat(copy.client().mget("base", "live", "missed")).containsOnly(VALUE);
    }
  }
}
