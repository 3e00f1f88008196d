package dev.millrace.tools.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the guide's pages that work on one machine. Those with other addresses have own tests. */
@Tag("server")
@Timeout(400)
class GuideTest {
  @TempDir Path root;

  @ParameterizedTest
  @ValueSource(strings = {"quick-start", "production", "replicas", "sentinel", "restore"})
  void everyCommandSucceedsAndPrintsWhatThePageSays(String page) throws Exception {
    try (GuideShell shell = new GuideShell(root)) {
      List<String> statements =
          shell.statementsOf(Files.readString(Path.of("../docs", page + ".md")));
      assertThat(statements).isNotEmpty();
      for (String statement : statements) {
        shell.type(statement);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"cluster", "voters", "backup"})
  @Tag("long")
  void thePagesWithMoreProcessesWorkToo(String page) throws Exception {
    everyCommandSucceedsAndPrintsWhatThePageSays(page);
  }
}
