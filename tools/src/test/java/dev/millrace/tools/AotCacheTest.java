package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.LiveServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests when the scripts in {@code config} keep an AOT cache, and which one they use. A stand-in
 * for {@code java} writes the file at once, as a JVM does even after an incomplete run, and then
 * starts a real server.
 */
@Tag("server")
class AotCacheTest {
  private static final Path CONFIG = Path.of("..", "config").toAbsolutePath();
  private static final String TRAIN_VOTER = "\"$0/train-voter\" ./java lib lib/voter.aot";

  @TempDir private Path directory;

  private String output = "";

  private void installJava(String training, String trial) throws IOException {
    String server =
        LiveServer.program().stream()
            .map(word -> "'" + word + "'")
            .collect(Collectors.joining(" "));
    String java =
        """
        #!/usr/bin/env bash
        all="$*"
        for word in "$@"; do [[ $word != -XX:AOTCacheOutput=* ]] || echo new >"${word#*=}"; done
        while [[ $1 != --* ]]; do shift; done
        server=(%s "$@")
        if [[ $all == *AOTCacheOutput* ]]; then %s; else %s; fi
        exec "${server[@]}"
        """
            .formatted(server, training, trial);
    Path program = Files.writeString(directory.resolve("java"), java);
    Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
    Files.createDirectories(directory.resolve("lib"));
  }

  private int makeCache(String training, String trial) throws IOException, InterruptedException {
    installJava(training, trial);
    Files.writeString(directory.resolve("once.txt"), "SET k v\n");
    Files.writeString(directory.resolve("often.txt"), "INCR n\n");
    Files.writeString(directory.resolve("lib/server.aot"), "old\n");
    return run(". \"$0/rehearse.sh\"; make_cache . ./java . lib lib/server.aot");
  }

  private int run(String script) throws IOException, InterruptedException {
    Process shell =
        new ProcessBuilder(List.of("bash", "-c", "set -eu; " + script, CONFIG.toString()))
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    System.out.print(output);
    return shell.waitFor();
  }

  @Test
  void shouldKeepTheCacheOfACompleteRunWithWhichAServerWorks() throws Exception {
    assertThat(makeCache(":", ":")).isZero();
    assertThat(directory.resolve("lib").toFile().list()).containsExactly("server.aot");
    assertThat(directory.resolve("lib/server.aot")).hasContent("new");
  }

  @ParameterizedTest
  @CsvSource({"exit 0, :", "server+=(--requirepass refuses-the-training), :", ":, kill -SEGV $$"})
  void shouldKeepNoCacheIfTheRunIsIncompleteOrTheTrialFails(String training, String trial)
      throws Exception {
    assertThat(makeCache(training, trial)).isOne();
    assertThat(directory.resolve("lib")).isEmptyDirectory();
  }

  @Test
  void shouldKeepTheCacheOfACompleteRunOfVoters() throws Exception {
    installJava(":", ":");
    assertThat(run(TRAIN_VOTER)).isZero();
    assertThat(directory.resolve("lib").toFile().list())
        .containsExactlyInAnyOrder(".training", "voter.aot");
  }

  @Test
  void shouldKeepOnlyTheOutputOfAFailedRunOfVotersAndNotRepeatIt() throws Exception {
    installJava("echo cut short; exit 0", ":");
    assertThat(run(TRAIN_VOTER)).isZero();
    installJava(":", ":");
    assertThat(run(TRAIN_VOTER)).isZero();
    assertThat(directory.resolve("lib").toFile().list())
        .containsExactlyInAnyOrder(".training", "voter.aot.failed");
    assertThat(directory.resolve("lib/voter.aot.failed")).hasContent("cut short");
  }

  /** Returns the arguments with which the launcher would start Java. */
  private String launch(String command) throws IOException, InterruptedException {
    return launch("", command);
  }

  private String launch(String assignment, String command)
      throws IOException, InterruptedException {
    String variables = " java=echo flags=. lib=lib cache=server.aot voter_cache=voter.aot; ";
    assertThat(run(assignment + variables + ". \"$0/launch.sh\"; launch " + command)).isZero();
    return output;
  }

  @ParameterizedTest
  @CsvSource({
    "JAVA_TOOL_OPTIONS, -Xshare:off",
    "JDK_JAVA_OPTIONS, -XX:SharedArchiveFile=other.jsa",
    "MILLRACE_JAVA_OPTS, -XX:DumpLoadedClassList=classes"
  })
  void shouldUseNoCacheBesideAnOptionThatJavaRefusesWithOne(String variable, String option)
      throws Exception {
    assertThat(run("mkdir -p lib/voter; touch {server,voter,tools}.aot")).isZero();
    for (String command : List.of("server", "voter", "aof")) {
      assertThat(launch(command)).contains("-XX:AOTCache");
      assertThat(launch(variable + "=" + option, command)).doesNotContain(".aot");
    }
  }

  @Test
  void onlyVotersShouldGetTheirCacheAndTheirJarsWhichAreInAFixedOrder() throws Exception {
    assertThat(run("mkdir -p lib/voter; touch server.aot lib/{millrace,voter/{c,a,b}}.jar"))
        .isZero();
    assertThat(launch("voter")).contains("-XX:AOTCache=server.aot");
    Files.createFile(directory.resolve("voter.aot"));
    for (String command : List.of("voter", "server voter.conf --voter")) {
      assertThat(launch(command))
          .contains("-XX:AOTCache=voter.aot")
          .contains("-cp lib/millrace.jar:lib/voter/a.jar:lib/voter/b.jar:lib/voter/c.jar ");
    }
    for (String command : List.of("server", "sentinel")) {
      assertThat(launch(command)).contains("-XX:AOTCache=server.aot").doesNotContain("voter");
    }
  }
}
