package dev.millrace.tools.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.process.ServerProcess;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.LiveServer;
import dev.millrace.tools.store.FakeS3;
import dev.millrace.tools.store.MemoryStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;

/**
 * Tests uploads that take longer than both the master's {@code repl-timeout} and the backup's
 * {@code --s3-timeout}.
 */
@Tag("server")
@Tag("long")
@Timeout(300)
class SlowStoreTest {
  /**
   * The master blocks only if the dataset exceeds all buffers on its way: 40 MB for uploads, and up
   * to 36 MB for the sockets with the defaults of recent Linux kernels.
   */
  private static final int MEGABYTES = 90;

  @TempDir Path root;

  private final MemoryStore store =
      new MemoryStore()
          .before((call, name) -> {
            if (call == MemoryStore.Call.PUT && name.contains("/base-")) {
              LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(7));
            }
          });

  private static void fill(Jedis master) {
    master.configSet(
        Map.of(
            "repl-timeout", "3", "repl-ping-replica-period", "1", "repl-diskless-sync-delay", "0"));
    SplittableRandom random = new SplittableRandom(1);
    byte[] value = new byte[1 << 20];
    for (int i = 0; i < MEGABYTES; i++) {
      random.nextBytes(value);
      master.set(new byte[] {(byte) i}, value);
    }
  }

  private String backUp(int port, String... options) throws IOException {
    try (FakeS3 s3 = new FakeS3(store)) {
      List<String> arguments =
          new ArrayList<>(List.of("backup", "127.0.0.1:" + port, "s3://backups", "--once"));
      arguments.addAll(s3.options());
      arguments.addAll(List.of(options));
      CommandLineRun run = CommandLineRun.of(arguments.toArray());
      assertThat(run.status()).as("%s", run).isZero();
      return run.out();
    }
  }

  @Test
  void slowUploadsShouldNotCauseExtraFullSyncs() throws Exception {
    try (LiveServer master = new LiveServer(root)) {
      fill(master.client());
      assertThat(backUp(master.port(), "--s3-timeout", "4")).doesNotContain("retrying");
      assertThat(master.client().info("stats")).contains("sync_full:1\r");
      master.client().set("later", "1");
      assertThat(backUp(master.port(), "--base-every", "1s"))
          .contains("took a new base")
          .doesNotContain("retrying");
    }
  }

  @Test
  void shouldRetryWithADiskBasedSyncIfRedisAbortsADisklessSync() throws Exception {
    int port = ServerProcess.freePort();
    ProcessBuilder redis =
        new ProcessBuilder(
            "redis-server", "--port", "" + port, "--bind", "127.0.0.1", "--dir", root.toString());
    try (ServerProcess _ = new ServerProcess("redis", port, redis, root.resolve("redis.log"));
        Jedis master =
            Awaitility.await()
                .ignoreExceptions()
                .until(
                    () -> new Jedis("127.0.0.1", port, 30_000),
                    client -> client.ping().equals("PONG"))) {
      fill(master);
      // Block the uploads until Redis logs that the replica has timed out. A fixed delay could be
      // too short on a busy machine.
      store.before((call, name) -> {
        if (call == MemoryStore.Call.PUT && name.contains("/base-")) {
          Awaitility.await()
              .atMost(1, TimeUnit.MINUTES)
              .until(
                  () -> Files.readString(root.resolve("redis.log")).contains("timedout replica"));
        }
      });

      assertThat(backUp(port)).contains("the next sync is not diskless");
      assertThat(master.info("stats")).contains("sync_full:2\r");
    }
  }
}
