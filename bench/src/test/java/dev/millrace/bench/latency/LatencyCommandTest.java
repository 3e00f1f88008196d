package dev.millrace.bench.latency;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.bench.ScriptRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.ExitCode;

/** Smoke tests of the latency benchmarks at minimal size. The measured times are meaningless. */
@Tag("server")
@Tag("long")
@Isolated("Checks the child processes of the whole JVM")
class LatencyCommandTest {
  private static final String PEAK =
      "peak --keys 1000 --rate 2000 --warmup-seconds 0 --all repl-diskless-sync-delay=0 ";

  private final List<ProcessHandle> childrenBefore = ProcessHandle.current().children().toList();

  private static ScriptRun run(String arguments) {
    return ScriptRun.of("latency " + arguments);
  }

  /**
   * Returns one number from the benchmark's output.
   *
   * @param heading the heading above the table
   * @param row a prefix of the row's label; the first matching row is used
   */
  private static double cell(String text, String heading, String row, int column) {

    String line =
        text.substring(text.indexOf("### " + heading))
            .lines()
            .filter(each -> each.startsWith("| " + row))
            .findFirst()
            .orElseThrow();
    return Double.parseDouble(line.split("\\|", -1)[column].replace(",", ""));
  }

  @AfterEach
  void checkThatNoProcessIsLeft() {
    assertThat(ProcessHandle.current().children()).isSubsetOf(childrenBefore);
  }

  @Test
  void shouldReportEveryLoadLevel(@TempDir Path directory) {
    Path out = directory.resolve("tables.md");

    String report =
        run("--contenders millrace,redis7 --also Other=redis-server --loads idle,1000,5% --keys 10"
                + " --rounds 2 --seconds 0.05 --warmup-seconds 0.1 --busy-core 0"
                + (" --out " + out))
            .success();

    assertThat(out)
        .hasContent(report)
        .content()
        .contains("With an AOF: Millrace. Without one: Other, Redis", "busy loop runs on core 0")
        .contains("| idle | Millrace |", "| 1,000/s | Millrace |", "| 5 %: ", "Ratios to Other");
  }

  @Test
  void thePeakBenchmarkShouldCountAofRewrites() throws IOException {
    String report =
        run(PEAK + "--contenders millrace,redis7 --seconds 9 --all auto-aof-rewrite-min-size=1mb")
            .success();

    boolean countsWrites =
        !Files.getFileStore(Path.of(System.getProperty("java.io.tmpdir"))).type().equals("tmpfs");
    for (String server : List.of("Millrace", "Redis")) {
      assertThat(cell(report, "Saves", server, 2)).as("rewrites").isGreaterThanOrEqualTo(3);
      assertThat(cell(report, "Saves", server, 4)).as("full syncs").isZero();
      if (countsWrites) {
        // Expect a write amplification of about 1.15: for 10 MB of client writes, the server writes
        // 10 MB of AOF and three snapshots of 0.5 MB each.
        assertThat(cell(report, "Saves", server, 5)).as("%s", report).isGreaterThan(1.12);
      }
    }
  }

  @Test
  void shouldMeasureTheFirstSecondsAfterARestartAndAPromotion() {
    String report =
        run("first --contenders millrace --keys 1000 --rate 1000 --seconds 0.1 --later 0.1 --replica-seconds 0")
            .success();

    assertThat(cell(report, "Latency", "Millrace after a restart", 3)).isPositive();
    assertThat(cell(report, "Latency", "Millrace after a promotion", 3)).isPositive();
  }

  @Test
  void thePeakLoadBenchmarkShouldFailIfFewerThanThreeAofRewritesOccur() {
    assertThat(
            run(PEAK + "--contenders redis7 --seconds 0.1").failure("made 0 AOF rewrites, not 3"))
        .contains("Incomplete", "| 2,000/s | Redis");
  }

  @Test
  void shouldApplyACpuQuotaOrReportWhyItCannot() throws IOException {
    Path parent = CpuQuota.Parent.ofThisProcess().directory();
    List<Path> before = list(parent);

    ScriptRun run =
        run("--contenders redis7 --loads 20000 --keys 10 --rounds 1 --seconds 1 --cpu-quota 0.05");

    if (run.status() == ExitCode.OK) {
      assertThat(cell(run.report(), "Latency and CPU time", "20,000/s", 6)).isBetween(1.0, 7.0);
    } else {
      run.failure("cannot create a cgroup");
    }
    assertThat(list(parent)).isSubsetOf(before);
  }

  private static List<Path> list(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> all = Files.list(directory)) {
      return all.filter(each -> each.toString().contains("millrace-bench-")).toList();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "--all min-replicas-to-write=1, NOREPLICAS",
    "--busy-core 9999, cannot run a busy loop on core 9999"
  })
  void shouldReportTheCauseOfAFailedRun(String options, String message) {
    run("--contenders redis7 --keys 10 --warmup-seconds 0 " + options).failure(message);
  }
}
