package dev.millrace.bench.servers;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ContenderTest {
  @Test
  void perServerDirectivesShouldOverrideCommonOnes() {
    Contender given = Contender.parse("No AOF=old/millrace server --appendonly no");

    assertThat(given.title()).isEqualTo("No AOF");
    assertThat(given.command(List.of(), 1, Path.of("data"), List.of("--appendonly", "yes")))
        .startsWith(Path.of("old/millrace").toAbsolutePath().toString(), "server", "--port")
        .endsWith("--appendonly", "yes", "--appendonly", "no");
  }

  @Test
  void shouldAcceptAProgramPathWithSpaces(@TempDir Path directory) throws IOException {
    Path program = Files.createFile(directory.resolve("my server"));

    assertThat(Contender.parse("Mine=" + program).program()).containsExactly(program.toString());
  }
}
