package dev.millrace.packages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.Program;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Unpacks the archive outside the checkout, and runs its demo without Java or Redis on the PATH.
 */
@Tag("server")
class ArchiveDemoTest {
  @TempDir private Path directory;

  @Test
  void archiveShouldRunASmallDemo() throws IOException {
    assertDemoPasses("--dataset-mb 3 --missed-mb 6 --segment-mb 1 --calm-seconds 1");
  }

  @Test
  @Tag("long")
  void archiveShouldRunTheDemoOfTheReadme() throws IOException {
    assertDemoPasses("");
  }

  private void assertDemoPasses(String options) throws IOException {
    String script =
        """
        tar -xzf "$1" --strip-components=1
        mkdir path && ln -s "$(command -v readlink)" path
        exec env -i PATH="$PWD/path" bin/millrace demo --dir . $2
        """;
    String archive = PackagesTest.packageFile(".tar.gz");
    assertThat(
            Program.run(directory, "sh", "-ec", script, "sh", archive, options).outputOfSuccess())
        .containsPattern("DIGEST, replica +[0-9a-f]{40} +equal")
        .contains("PASSED:");
  }
}
