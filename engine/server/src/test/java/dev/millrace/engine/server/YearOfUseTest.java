package dev.millrace.engine.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.memory.Pages;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Program;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.Signals;
import dev.millrace.engine.testing.Traffic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A soak test for leaks: process resources and disk usage must not grow. Each simulated day makes
 * one write per second, overwrites large values with different lengths, and rewrites the AOF. A
 * stock replica is offline all day and then resyncs.
 *
 * <p>Run a full year with {@code -Dmillrace.days=365}.
 */
@Timeout(value = 12, unit = TimeUnit.HOURS)
@Tag("server")
@Tag("long")
class YearOfUseTest {
  private static final int DAYS = Integer.getInteger("millrace.days", 6);
  private static final int SECONDS = 86_400;
  private static final int LARGE_VALUES = 274;
  private static final int LARGE_BYTES_MIN = 33_000;
  private static final int LARGE_BYTES_STEP = 500;
  private static final long MEGABYTE = 1 << 20;

  private static final String[] SETTINGS = {
    "--repl-backlog-size", "1mb", "--aof-segment-size", "8mb", "--aof-retention-size", "96mb"
  };

  /** The server's resource usage at the end of a day. */
  private record Footprint(
      int day, long residentBytes, long mappings, long descriptors, long threads, long diskBytes) {}

  @Test
  void resourceUsageShouldNotGrowOverTime() throws Exception {
    List<Footprint> days = new ArrayList<>();
    try (LiveServer master = LiveServer.startWithResidentHeap(192, SETTINGS);
        RealRedis replica = Followers.stock(master.port())) {
      for (int day = 1; day <= DAYS; day++) {
        Followers.suspendAndDisconnect(master, replica);
        write(master.port(), day);
        rewriteAof(master);
        Signals.thaw(replica.processId());
        Followers.awaitEqual(master, replica);
        days.add(footprint(master, day));
      }
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
    }
    if (DAYS > 6) {
      days.forEach(System.out::println);
    }
    assertFlat("resident memory", days, Footprint::residentBytes, 24 * MEGABYTE);
    assertFlat("mappings", days, Footprint::mappings, 40);
    assertFlat("descriptors", days, Footprint::descriptors, 8);
    assertFlat("threads", days, Footprint::threads, 4);
    assertFlat("disk", days, Footprint::diskBytes, 24 * MEGABYTE);
  }

  /**
   * Asserts that a metric does not grow over time. Compares its peak in the last third of the run
   * with its peak in the middle third.
   *
   * @param tolerance the growth to tolerate
   */
  private static void assertFlat(
      String what, List<Footprint> days, ToLongFunction<Footprint> metric, long tolerance) {
    int third = days.size() / 3;
    long before = days.subList(third, 2 * third).stream().mapToLong(metric).max().orElseThrow();
    long last = days.subList(2 * third, days.size()).stream().mapToLong(metric).max().orElseThrow();
    assertThat(last).as("%s, day by day: %s", what, days).isLessThanOrEqualTo(before + tolerance);
  }

  private static void write(int port, int day) {
    int valueBytes = 20;
    Traffic.set(port, "second", 1000, valueBytes, (long) SECONDS * valueBytes);
    for (int i = 0; i < LARGE_VALUES; i++) {
      // Use the same value lengths every day, but assign them to different keys.
      int bytes = LARGE_BYTES_MIN + (i + day * 37) % LARGE_VALUES * LARGE_BYTES_STEP;
      Traffic.set(port, "large:" + i, 1, bytes, bytes);
    }
  }

  private static void rewriteAof(LiveServer master) {
    long before = master.infoNumber("persistence", "aof_rewrites");
    master.client().text("BGREWRITEAOF");
    await()
        .atMost(Followers.TIMEOUT)
        .until(() ->
            master.infoNumber("persistence", "aof_rewrites") > before
                && master.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
  }

  private static Footprint footprint(LiveServer server, int day) throws IOException {
    Path process = Path.of("/proc", Long.toString(server.processId()));
    long pages = Long.parseLong(Files.readString(process.resolve("statm")).split(" ")[1]);
    try (Stream<String> mappings = Files.lines(process.resolve("maps"))) {
      return new Footprint(
          day,
          pages * Pages.PAGE_BYTES,
          mappings.count(),
          filesIn(process.resolve("fd")),
          filesIn(process.resolve("task")),
          bytesIn(server.directory()));
    }
  }

  private static long filesIn(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.count();
    }
  }

  /**
   * Returns the disk space that the directory occupies. Adding up the file sizes would give too
   * much, because the AOF's metadata files are sparse.
   */
  private static long bytesIn(Path directory) {
    String output =
        Program.run(directory, "du", "-s", "--block-size=1", ".").outputOfSuccess().strip();
    return Long.parseLong(output.substring(0, output.indexOf('\t')));
  }
}
