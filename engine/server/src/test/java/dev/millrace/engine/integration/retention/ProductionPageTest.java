package dev.millrace.engine.integration.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Traffic;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs the configuration of docs/production.md, with all sizes scaled down, against its formula.
 */
@Tag("server")
@Timeout(600)
class ProductionPageTest {
  private static final long MB = 1L << 20;
  private static final long GB = 1L << 30;
  private static final int SCALE = 512;
  private static final int VALUE_BYTES = 1000;

  private final String page;
  private final long dataset;
  private final long outageBytes;
  private final long retention;
  private final long volume;
  private long mostFileBytes;

  ProductionPageTest() throws IOException {
    page = Files.readString(Path.of("..", "..", "docs", "production.md"));
    dataset = example("dataset", "GB") * GB / SCALE;
    outageBytes = example("peak writes", "MB/s") * MB * example("outage", "hour") * 3600 / SCALE;
    retention = example("retention", "GB") * GB / SCALE;
    volume = example("volume", "GB") * GB / SCALE;
  }

  @Test
  void aReplicaShouldResumeAfterTheOutageAndTheFilesShouldFitTheVolume() {
    assertThat(page)
        .contains("retention = peak writes + dataset")
        .contains("volume    = 2 × (retention + dataset)");
    assertThat(retention - (outageBytes + dataset)).isBetween(0L, GB / SCALE);
    assertThat(volume).isEqualTo(2 * (retention + dataset));

    try (LiveServer master = start();
        LiveServer replica = start("--replicaof", "127.0.0.1", "" + master.port())) {
      assertThat(master.infoNumber("memory", "maxmemory")).isEqualTo(dataset);
      assertThat(master.infoNumber("replication", "log_retention_bytes")).isEqualTo(retention);
      Followers.awaitLink(replica);
      write(master, retention + dataset);
      Followers.awaitOffset(master, replica);
      replica.client().send("SHUTDOWN");
      replica.awaitExit();

      long rewrites = master.infoNumber("persistence", "aof_rewrites");
      write(master, outageBytes);
      assertThat(master.infoNumber("persistence", "aof_rewrites")).isGreaterThan(rewrites);
      assertThat(master.infoNumber("replication", "log_first_byte_offset")).isGreaterThan(1);
      // The test's volume is larger. On the formula's, the free-space limit must delete nothing.
      await()
          .atMost(Followers.TIMEOUT)
          .untilAsserted(() -> {
            long files = bytes(master.directory().toFile());
            long optional = files - master.infoNumber("persistence", "aof_current_size");
            assertThat(optional).isLessThan(volume - files - dataset);
          });

      replica.restart();
      logIn(replica);
      Followers.awaitEqual(master, replica);
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
      assertThat(mostFileBytes).isBetween(retention, volume);
    }
  }

  /**
   * Overwrites keys that nearly fill {@code maxmemory}. A scaled write rate would take an hour, so
   * each step instead waits for the rewrite that is due or running.
   */
  private void write(LiveServer master, long bytes) {
    int steps = 8;
    int keys = (int) (dataset * 3 / 4 / steps / VALUE_BYTES);
    long end = master.offset() + bytes;
    for (int step = 0; master.offset() < end; step++) {
      long stepBytes = Math.min((long) keys * VALUE_BYTES, end - master.offset());
      Traffic.set(master.client(), "key" + step % steps, keys, VALUE_BYTES, stepBytes);
      await()
          .atMost(Followers.TIMEOUT)
          .pollInSameThread()
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(20))
          .until(() -> {
            mostFileBytes = Math.max(mostFileBytes, bytes(master.directory().toFile()));
            Map<String, String> info = master.info("persistence");
            long due = 2 * Long.parseLong(info.get("aof_base_size")) + dataset / 2;
            return Long.parseLong(info.get("aof_current_size")) < due
                && "0".equals(info.get("aof_rewrite_in_progress"));
          });
    }
  }

  /** Starts a server with the page's directives, but with the test's address and directory. */
  private LiveServer start(String... more) {
    List<String> arguments = new ArrayList<>();
    for (String line : find("(?s)millrace.conf <<EOF\n(.*?)EOF").lines().toList()) {
      String name = line.substring(0, line.indexOf(' '));
      String value = line.substring(name.length() + 1);
      if (value.endsWith("gb")) {
        value = "" + Long.parseLong(value.replace("gb", "")) * GB / SCALE;
      }
      if (!name.matches("bind|port|dir|http-.*")) {
        arguments.addAll(List.of("--" + name, value));
      }
    }
    // These defaults are scaled too. The grace has ended long before the outage does.
    arguments.addAll(List.of("--aof-segment-size", "" + 64 * MB / SCALE));
    arguments.addAll(List.of("--auto-aof-rewrite-min-size", "" + 64 * MB / SCALE));
    arguments.addAll(List.of("--auto-aof-rewrite-postpone", "yes", "--aof-retention-grace", "0"));
    arguments.addAll(List.of(more));
    LiveServer server = LiveServer.startLean(arguments.toArray(String[]::new));
    logIn(server);
    return server;
  }

  private void logIn(LiveServer server) {
    server.client().text("AUTH", find("\nrequirepass (\\S+)"));
  }

  private long example(String term, String unit) {
    return Long.parseLong(find("\n\\| " + term + " \\|.*?\\b(\\d+) " + unit + " \\|"));
  }

  private String find(String pattern) {
    Matcher found = Pattern.compile(pattern).matcher(page);
    assertThat(found.find()).as("docs/production.md has %s", pattern).isTrue();
    return found.group(1);
  }

  /**
   * Leaves out the ledger, whose 1.4 MB cannot be scaled down and would count as 700 MB. A file
   * that the server deletes meanwhile counts as empty.
   */
  private static long bytes(File file) {
    File[] children = file.listFiles((parent, name) -> !name.equals("ledger"));
    return children == null
        ? file.length()
        : Arrays.stream(children).mapToLong(ProductionPageTest::bytes).sum();
  }
}
