package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that {@code config/run-test} finds every test, package and module that the docs mention,
 * and fails when no test runs.
 */
class DocumentedTestsTest {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final Pattern TEST_CLASS = Pattern.compile("\\b[A-Z]\\w+Test\\b");
  private static final Pattern PACKAGE_INFO = Pattern.compile("(?<=]\\()[^)]*package-info\\.java");
  private static final Pattern COMMAND = Pattern.compile("`config/run-test ([^`]+)`");
  private static final Pattern MODULE = Pattern.compile("<module>(.*)</module>");
  private static final String ONE_TEST = "[INFO] Tests run: 1, Failures: 0";
  private static final String WITHOUT_LONG = "-Pslow -Dmillrace.tags=!long";

  private record Outcome(int status, String output) {}

  @TempDir private Path bin;

  @ParameterizedTest
  @ValueSource(strings = {"CONTRIBUTING.md", "TESTING.md"})
  @Tag("slow")
  void shouldFindEveryTestMentionedInTheDocs(String page) throws Exception {
    StringBuilder text = new StringBuilder(read(page));
    for (String linked : all(PACKAGE_INFO, 0, read(page))) {
      text.append(read(linked));
    }
    succeed(String.join(" ", all(TEST_CLASS, 0, text)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"CONTRIBUTING.md", "TESTING.md"})
  @Tag("slow")
  void everyCommandInTheDocsShouldFindTests(String page) throws Exception {
    List<String> commands = all(COMMAND, 1, read(page));
    assertThat(commands).isNotEmpty();
    for (String arguments : commands) {
      succeed(arguments.replace("'", ""));
    }
  }

  @Test
  void theTableOfCommandsShouldNameEveryModule() throws Exception {
    String page = read("TESTING.md");
    List<String> modules = new ArrayList<>(all(MODULE, 1, read("pom.xml")));
    all(MODULE, 1, read("engine/pom.xml")).forEach(module -> modules.add("engine/" + module));
    assertThat(modules)
        .filteredOn(module -> Files.isDirectory(ROOT.resolve(module).resolve("src")))
        .isNotEmpty()
        .allSatisfy(module -> assertThat(page).containsPattern("(?m)^\\| [^|]*`" + module + "`"));
  }

  @Test
  void aPackageShouldSelectItsTestsInEveryModule() throws Exception {
    assertThat(succeed("resync"))
        .contains("-pl aof-replication,engine/server -am")
        .contains("/aof/resync/ResyncPolicyTest", "/integration/resync/AofResyncTest")
        .doesNotContain("/fullsync/", "ReplicationChain");
  }

  @Test
  void aPackageShouldIncludeItsSubpackagesButNotThoseWithALongerName() throws Exception {
    assertThat(succeed("engine.command")).contains("/command/script/ScriptsBesideRedisTest");
    assertThat(succeed("client")).doesNotContain("/clients/");
  }

  @Test
  void aModuleShouldSelectOnlyItsOwnTests() throws Exception {
    assertThat(succeed("engine/dataset/"))
        .contains("-pl engine/dataset -am", "/snapshot/Crc64Test")
        .doesNotContain("RdbReaderTest");
  }

  @Test
  void onlyAPackageOrAModuleShouldLeaveOutTheLongTier() throws Exception {
    assertThat(succeed("resync")).contains(WITHOUT_LONG);
    assertThat(succeed("backlog -Dmillrace.seed=1")).contains(WITHOUT_LONG + " -Dmillrace.seed=1");
    assertThat(succeed("CrashTest")).doesNotContain("-P", "millrace.tags");
  }

  @ParameterizedTest
  @ValueSource(strings = {"-Plong", "-P long", "-Pslow", "-Pchecked,slow"})
  void aTierThatIsAskedForShouldRunAlone(String option) throws Exception {
    assertThat(succeed("resync " + option)).contains(option).doesNotContain("millrace.tags");
  }

  @ParameterizedTest
  @ValueSource(strings = {"nonexistent", "resync nonexistent", "engine/process", "-Plong"})
  void shouldNotStartMavenUnlessEachNameHasTests(String arguments) throws Exception {
    Outcome outcome = runTest(arguments, ONE_TEST, 0);
    assertThat(outcome.status()).isEqualTo(1);
    assertThat(outcome.output()).startsWith("run-test: ").doesNotContain(ONE_TEST);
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

  private static String read(String file) throws IOException {
    return Files.readString(ROOT.resolve(file));
  }

  private static List<String> all(Pattern pattern, int group, CharSequence text) {
    return pattern.matcher(text).results().map(match -> match.group(group)).distinct().toList();
  }

  /** Requires that the script succeeds, and returns Maven's arguments. */
  private String succeed(String arguments) throws IOException, InterruptedException {
    Outcome outcome = runTest(arguments, ONE_TEST, 0);
    assertThat(outcome.status()).as(outcome.output()).isZero();
    return outcome.output();
  }

  /**
   * Runs {@code config/run-test} with a fake Maven. The fake prints its arguments and the given
   * test summary, and exits with the given status.
   */
  private Outcome runTest(String arguments, String summary, int mavenStatus)
      throws IOException, InterruptedException {
    Path maven = bin.resolve("mvn");
    Files.writeString(maven, "#!/bin/sh\necho \"$* " + summary + "\"\nexit " + mavenStatus + "\n");
    Files.setPosixFilePermissions(maven, PosixFilePermissions.fromString("rwx------"));
    ProcessBuilder builder = new ProcessBuilder("bash", ROOT.resolve("config/run-test").toString());
    builder.command().addAll(List.of(arguments.split(" ")));
    builder.environment().put("PATH", bin + ":" + System.getenv("PATH"));
    Process process = builder.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return new Outcome(process.waitFor(), output);
  }
}
