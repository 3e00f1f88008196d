package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that {@code config/run-test} finds every test mentioned in the docs, and fails when no test
 * runs.
 */
class DocumentedTestsTest {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final Pattern TEST_CLASS = Pattern.compile("\\b[A-Z]\\w+Test\\b");
  private static final String ONE_TEST = "[INFO] Tests run: 1, Failures: 0";

  private record Outcome(int status, String output) {}

  @TempDir private Path bin;

  @ParameterizedTest
  @ValueSource(strings = {"CONTRIBUTING.md", "TESTING.md"})
  @Tag("slow")
  void shouldFindEveryTestMentionedInTheDocs(String page) throws Exception {
    String text = Files.readString(ROOT.resolve(page));
    List<String> named = TEST_CLASS.matcher(text).results().map(m -> m.group()).distinct().toList();
    assertThat(named).isNotEmpty();
    for (String test : named) {
      Outcome outcome = runTest(test, ONE_TEST, 0);
      assertThat(outcome.status()).as(outcome.output()).isZero();
    }
  }

  @Test
  void theScriptShouldBuildTheMavenModuleThatContainsTheRequestedTest() throws Exception {
    assertThat(runTest("PowerCutTest", ONE_TEST, 0).output()).contains("-pl aof-replication -am");
  }

  @Test
  void shouldFailForAClassThatDoesNotExist() throws Exception {
    assertThat(runTest("AbsentTest", ONE_TEST, 0).status()).isEqualTo(1);
  }

  @Test
  void shouldFailWhenMavenSucceedsWithoutRunningATest() throws Exception {
    Outcome outcome = runTest("PowerCutTest#absent", "[INFO] Tests run: 0, Failures: 0", 0);
    assertThat(outcome.status()).isEqualTo(1);
    assertThat(outcome.output()).contains("no test matched PowerCutTest#absent");
  }

  @Test
  void shouldFailWhenMavenFails() throws Exception {
    assertThat(runTest("PowerCutTest", ONE_TEST, 1).status()).isEqualTo(1);
  }

  /**
   * Runs {@code config/run-test} with a fake Maven. The fake prints its arguments and the given
   * test summary, and exits with the given status.
   */
  private Outcome runTest(String selection, String summary, int mavenStatus)
      throws IOException, InterruptedException {
    Path maven = bin.resolve("mvn");
    Files.writeString(maven, "#!/bin/sh\necho \"$* " + summary + "\"\nexit " + mavenStatus + "\n");
    Files.setPosixFilePermissions(maven, PosixFilePermissions.fromString("rwx------"));
    ProcessBuilder builder =
        new ProcessBuilder("bash", ROOT.resolve("config/run-test").toString(), selection);
    builder.environment().put("PATH", bin + ":" + System.getenv("PATH"));
    Process process = builder.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return new Outcome(process.waitFor(), output);
  }
}
