package dev.millrace.bench.sidebyside;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.bench.servers.Contender;
import dev.millrace.engine.testing.LiveServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** The comparison, as small as it can be. Its figures mean nothing. */
@Tag("server")
@Tag("long")
class SideBySideTest {
  private static final String SMALL =
      "--warmup 0 --tests set --pipelines 1 --requests 500 --keys 10 --connections 2"
          + " --memory-keys 0 ";

  private static CommandLine comparison(String... directives) {
    return new CommandLine(
        new SideBySide(new Contender("Millrace", LiveServer.program(), List.of(directives))));
  }

  @Test
  void shouldShareTheRoundsAmongStartsOfServersThatSpeakTls(@TempDir Path directory)
      throws IOException {
    Path log = directory.resolve("millrace.log");
    Path tables = directory.resolve("tables.md");
    String options = SMALL + "--rounds 3 --starts 2 --tls --load redis-benchmark --out";
    List<String> words = new ArrayList<>(List.of(options.split(" ", -1)));
    words.add(tables.toString());

    int status = comparison("--logfile", log.toString()).execute(words.toArray(String[]::new));

    assertThat(status).isZero();
    assertThat(tables).content().contains("2 TLS connections", "| SET, pipeline 1 | Redis | 3 |");
    assertThat(Files.readAllLines(log))
        .filteredOn(line -> line.contains("Ready to accept connections"))
        .hasSize(2);
  }

  @ParameterizedTest
  @CsvSource({
    "--rounds 2 --starts 3, --starts must be between 1 and --rounds",
    "--rounds 0, --rounds must be at least 1",
    "--tls, --tls requires --load redis-benchmark",
    "--also valkey, is not TITLE=PATH"
  })
  void shouldRefuseWhatCannotBeMeasured(String options, String why) {
    StringWriter said = new StringWriter();

    int status =
        comparison().setErr(new PrintWriter(said)).execute((SMALL + options).split(" ", -1));

    assertThat(status).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(said.toString()).contains(why);
  }
}
