package dev.millrace.bench.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.bench.ScriptRun;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.engine.testing.LiveServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the workload catalog of the per-command benchmark, and runs the benchmark at minimal size.
 * The measured times are meaningless.
 */
class CommandsRunTest {
  private static final String SHORT = "--rounds 1 --seconds 0 --warmup-seconds 0 ";

  private static ScriptRun run(String arguments) {
    return ScriptRun.of("commands " + arguments);
  }

  @Test
  @Tag("server")
  void everyCommandShouldBeBenchmarkedOrExplicitlyExcluded() {
    List<String> offered;
    try (LiveServer server = LiveServer.start()) {
      offered =
          ((List<?>) Objects.requireNonNull(server.client().call("COMMAND", "LIST")))
              .stream().map(name -> new String((byte[]) name, StandardCharsets.US_ASCII)).toList();
    }
    Set<String> measured =
        Catalog.workloads(Catalog.Inputs.MAIN).stream()
            .flatMap(each -> each.commands().stream())
            .collect(Collectors.toSet());

    assertThat(offered)
        .contains("get", "config|get")
        .filteredOn(name -> !measured.contains(name))
        .filteredOn(name -> offered.stream().noneMatch(other -> other.startsWith(name + "|")))
        .filteredOn(name ->
            Catalog.unmeasured().stream().noneMatch(excluded -> excluded.matcher(name).matches()))
        .as("commands that are in neither workloads.txt, Shapes nor unmeasured.txt")
        .isEmpty();
  }

  @Test
  void aTemplateShouldExpandRangesAndKeyPlaceholders() throws IOException {
    Batch batch = new Template("HSET h:{k} 1..2*f#,x ;; ECHO 'a {k3}'").batch(1, 1);
    ByteArrayOutputStream sent = new ByteArrayOutputStream();
    batch.writeTo(sent);

    assertThat(batch.commands()).isEqualTo(2);
    assertThat(sent.toString(StandardCharsets.US_ASCII))
        .isEqualTo(
            PlainClient.command("HSET", "h:7919", "f1", "x", "f2", "x")
                + PlainClient.command("ECHO", "a 2"));
  }

  @Test
  @Tag("long")
  void theTurnsShouldBeginAfterTheRehearsal() {
    long start = System.nanoTime();
    ScriptRun run = run(SHORT + "--only ^GET.s --millrace warm-up=yes");
    assertThat(run.success() + run.progress()).contains("GET", "Millrace rehearses");
    assertThat((System.nanoTime() - start) / 1e9).as("seconds, with the wait").isGreaterThan(60);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("server")
  @Tag("long")
  void everyWorkloadShouldRunWithoutErrors(Catalog.Inputs inputs) {
    // Only the launcher has all plugins and the tools.
    Contender checkout =
        Contender.millrace(Path.of("..", "millrace")).with(Contender.words("--warm-up no"));
    String report =
        ScriptRun.of(checkout, "commands " + SHORT + "--megabytes 1 --inputs " + inputs).success();

    int rows = Catalog.workloads(inputs).size() + Catalog.tools().size();
    assertThat(report).contains("| All | " + rows + " |");
  }

  @Test
  @Tag("server")
  @Tag("long")
  void theBenchmarkShouldFailIfNoCompetitorSupportsACommand() {
    run(SHORT + "--contenders millrace,redis8 --only DELIFEQ").failure("unknown command 'DELIFEQ'");
  }
}
