package dev.millrace.engine.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests PEM bundles made by concatenating files. */
class PemFileTest {
  private static final String BLOCK =
      "-----BEGIN CERTIFICATE-----\nAAEC\n-----END CERTIFICATE-----";

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"UTF-8, UTF-8", "UTF-8, UTF-16LE", "UTF-16LE, UTF-16LE", "UTF-16BE, UTF-16BE"})
  void shouldReadAllBlocksOfConcatenatedPemFiles(Charset first, Charset second) throws Exception {
    Path file = directory.resolve("bundle");
    for (String mark : List.of("", "\ufeff")) {
      for (String end : List.of("", "\n", "\r\n")) {
        Files.writeString(file, mark + BLOCK + end, first);
        Files.writeString(file, mark + BLOCK + end, second, StandardOpenOption.APPEND);
        assertThat(PemFile.read(file))
            .hasSize(2)
            .allSatisfy(block -> assertThat(block.getContent()).containsExactly(0, 1, 2));
      }
    }
  }

  @Test
  void shouldIgnoreABlockThatIsCommentedOut() throws Exception {
    Path file = Files.writeString(directory.resolve("bundle"), "# " + BLOCK + "\n" + BLOCK);
    assertThat(PemFile.read(file)).hasSize(1);
  }
}
