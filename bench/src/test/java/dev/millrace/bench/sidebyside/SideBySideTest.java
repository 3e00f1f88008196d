package dev.millrace.bench.sidebyside;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.bench.ScriptRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Smoke tests of the side-by-side benchmark at minimal size. The measured figures are meaningless.
 */
@Tag("server")
@Tag("long")
class SideBySideTest {
  private static final String SMALL = "--warmup 0 --keys 10 --contenders millrace,redis7 ";

  private static ScriptRun run(String arguments) {
    return ScriptRun.of("side-by-side " + SMALL + arguments);
  }

  @Test
  void theTablesAndTheChartShouldIncludeEveryKindOfWorkload(@TempDir Path directory)
      throws Exception {
    Path chart = directory.resolve("chart.svg");
    String cases = "set:c200,get:p16,set:redis-benchmark,cache,get:tls,get:handshakes,get:v16k";

    String report =
        run("--rounds 2 --round-millis 5 --also Other=redis-server --cases "
                + cases
                + " --chart "
                + chart)
            .success();

    for (String each : cases.split(",", -1)) {
      assertThat(report).contains("| " + Workload.parse(each).title() + " | Millrace | 2 |");
    }
    assertThat(report).contains("to Other: requests/s").containsPattern("Peers: Redis [0-9.]+\n");
    var svg = DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(chart.toFile());
    assertThat(svg.getElementsByTagName("rect").getLength()).isEqualTo(2 * 7);
  }

  @Test
  void aTlsBenchmarkShouldHonorTheConfiguredNumberOfServerStarts(@TempDir Path directory)
      throws IOException {
    Path log = directory.resolve("millrace.log");
    Path out = directory.resolve("tables.md");

    run("--tests set --pipelines 1 --requests 500 --connections 2 --rounds 3 --starts 2 --tls"
            + " --load redis-benchmark --out "
            + out
            + " --millrace logfile="
            + log)
        .success();

    assertThat(out).content().contains("| SET, 2 clients, TLS, redis-benchmark | Millrace | 3 |");
    assertThat(Files.readAllLines(log))
        .filteredOn(line -> line.contains("Ready to accept connections"))
        .hasSize(2);
  }

  @Test
  void shouldRunTheOptionalBenchmarksForLatencyMemoryAndReplication() {
    String report =
        run("--tests lpush --pipelines 1 --connections 2 --rounds 1 --requests 100 --zipf"
                + " --replicas 1 --constant-rate 0.5 --constant-seconds 0.1 --memory-keys 100")
            .success();

    assertThat(report)
        .contains(
            "LPUSH, 2 clients, until replicated", "Latency at a constant rate", "Memory per key");
  }

  @Test
  void shouldFailAndNameTheServerThatRefusesRequests() {
    run("--cases get --rounds 1 --millrace min-replicas-to-write=1")
        .failure("Millrace: ", "NOREPLICAS");
  }
}
