package dev.millrace.engine.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Counts the thread wake-ups of an idle server. */
@Tag("long")
@Tag("server")
@Timeout(120)
class IdleServerTest {
  private static final int WINDOW_SECONDS = 3;

  /**
   * Counts the voluntary context switches of the server's main threads over {@link #WINDOW_SECONDS}
   * seconds.
   */
  private static long wakeUps(long pid) throws IOException, InterruptedException {
    long before = sleeps(pid);
    TimeUnit.SECONDS.sleep(WINDOW_SECONDS);
    return sleeps(pid) - before;
  }

  private static long sleeps(long pid) throws IOException {
    long sum = 0;
    try (Stream<Path> tasks = Files.list(Path.of("/proc/" + pid + "/task"))) {
      for (Path task : tasks.toList()) {
        String status = Files.readString(task.resolve("status"));
        if (status.matches("(?s)Name:\\s(executor|journal|feeder|io-1|millrace-ledger)\\n.*")) {
          sum +=
              Long.parseLong(
                  status.replaceFirst("(?s).*\\nvoluntary_ctxt_switches:\\s*(\\d+).*", "$1"));
        }
      }
    }
    return sum;
  }

  private static void awaitIdle(long pid) {
    // The executor and the journal thread each wake once per second. The background check of AOF
    // files adds a few more wake-ups.
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreException(NoSuchFileException.class)
        .until(() -> wakeUps(pid) <= 5 * WINDOW_SECONDS);
  }

  @Test
  void anIdleServerShouldRarelyWakeUp() {
    try (LiveServer server = LiveServer.start()) {
      long pid = server.infoNumber("server", "process_id");
      server.client().text("SET", "k", "v");

      awaitIdle(pid);

      assertThat(server.infoNumber("persistence", "aof_durable_lag_bytes")).isZero();
      assertThat(server.infoNumber("stats", "instantaneous_ops_per_sec")).isZero();
    }
  }

  @Test
  void aKeyWithATtlShouldKeepTheCronAtFullRate() throws Exception {
    try (LiveServer server = LiveServer.start()) {
      long pid = server.infoNumber("server", "process_id");
      awaitIdle(pid);

      server.client().text("SET", "k", "v", "EX", 1000);
      TimeUnit.SECONDS.sleep(WINDOW_SECONDS);

      assertThat(wakeUps(pid)).isGreaterThan(8 * WINDOW_SECONDS);
    }
  }
}
