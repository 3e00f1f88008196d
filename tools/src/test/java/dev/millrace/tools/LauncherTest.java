package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the launcher script in an unbuilt checkout. */
class LauncherTest {
  private static final Path SCRIPT = Path.of("..", "millrace").toAbsolutePath().normalize();
  private static final String JDK = System.getProperty("java.home");

  @TempDir private Path directory;
  private final Map<String, String> environment = new HashMap<>();
  private Path checkout;

  @BeforeEach
  void makeCheckout() throws IOException {
    checkout = Files.createDirectory(directory.resolve("checkout"));
    Files.copy(SCRIPT, checkout.resolve("millrace"));
    environment.put("HOME", directory.toString());
    environment.put("TMPDIR", directory.toString());
    environment.put("PATH", Files.createDirectory(directory.resolve("bin")).toString());
    for (String name :
        "cat cut dirname grep head id ln mkdir mktemp readlink rm sleep tail uname".split(" ")) {
      program(name, "PATH=/usr/bin:/bin exec " + name + " \"$@\"");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "--help", "-h", "server --help", "aof -h"})
  void shouldPrintHelpWithoutBuilding(String arguments) throws Exception {
    assertThat(run(arguments)).contains("server [redis.conf]", "compare HOST:PORT HOST:PORT");
    assertThat(filesOf(checkout)).containsExactly("millrace");
  }

  @Test
  void shouldReportThatMavenIsMissing() throws Exception {
    copyScripts();
    environment.put("JAVA_HOME", JDK);
    environment.remove("HOME");

    assertThat(run("server")).contains("is not built yet, and building needs Maven 3.10 or later");
  }

  @Test
  void shouldSayThatItNeedsLinux() throws Exception {
    copyScripts();
    environment.put("OSTYPE", "darwin24");

    assertThat(run("server")).contains("needs Linux", "container").doesNotContain("JDK");
  }

  @Test
  void shouldInstallAMissingJdkOnceAndBuildWithIt() throws Exception {
    copyScripts();
    program(
        "micromamba",
        "while [ $1 != -p ]; do shift; done; mkdir -p $2/lib; ln -s " + JDK + " $2/lib/jvm");
    program("mvn", "echo ERROR on $JAVA_HOME; exit 1");
    String used = "ERROR on " + directory.resolve(".cache/millrace/jdk-25/lib/jvm");

    assertThat(run("server")).contains("installing openjdk=25 from conda-forge", used);
    assertThat(run("server")).contains(used).doesNotContain("installing");
  }

  @Test
  void shouldOnlyPrintTheStepsIfInstallingIsTurnedOff() throws Exception {
    copyScripts();
    program("micromamba", "exit 0");
    environment.put("MILLRACE_INSTALL", "no");

    assertThat(run("server"))
        .contains("micromamba create", "needs Maven")
        .doesNotContain("installing");
  }

  @Test
  void shouldRemoveTheRestOfAFailedInstallation() throws Exception {
    copyScripts();
    program("micromamba", "while [ $1 != -p ]; do shift; done; mkdir $2; echo disk full; exit 1");

    assertThat(run("server")).contains("disk full", "no JDK 25");
    assertThat(directory.resolve(".cache/millrace")).isEmptyDirectory();
  }

  @Test
  void shouldKeepTheDefaultJavaWhenAptInstallsTheJdk() throws Exception {
    copyScripts();
    Files.writeString(directory.resolve("selections"), "java auto /17/java\n");
    program("id", "echo 0");
    program("apt-cache", "echo Candidate: 25");
    program("apt-get", "[ $1 = update ] || echo java auto /25/java >~/selections");
    program("update-alternatives", "[ $1 = --get-selections ] && cat ~/selections || echo $*");

    assertThat(run("server")).contains("openjdk-25-jdk-headless with apt", "--set java /17/java");
  }

  @Test
  void shouldNotNameAPackageThatTheDistributionLacks() throws Exception {
    copyScripts();
    program("apt-get", "exit 0");
    program("apt-cache", "exit 0");

    assertThat(run("server")).contains("tar -xz -C ~/.jdks").doesNotContain("openjdk-25");
  }

  @Test
  void onlyAVoterWithoutItsCacheShouldStartATrainingRunInTheBackground() throws Exception {
    copyScripts();
    Files.copy(SCRIPT.resolveSibling("config/launch.sh"), checkout.resolve("config/launch.sh"));
    Path output = Files.createDirectories(checkout.resolve("tools/target/launcher"));
    Files.writeString(output.resolve(".built"), JDK + "\n");
    program("setsid", "echo $* >>~/started");
    Path started = directory.resolve("started");

    run("server");
    assertThat(started).doesNotExist();
    run("voter");
    Files.createFile(output.resolve("voter.aot.failed"));
    assertThat(run("voter")).contains("the training run for voters failed");
    Files.move(output.resolve("voter.aot.failed"), output.resolve("voter.aot"));
    run("voter");

    assertThat(Files.readAllLines(started))
        .singleElement()
        .asString()
        .startsWith("-f nice")
        .contains("train-voter");
  }

  /** Copies the launcher's scripts, in which this machine's JDKs are hidden. */
  private void copyScripts() throws IOException {
    Files.createDirectory(checkout.resolve("config"));
    for (String name : List.of("config/jdk.sh", "config/build-tools.sh")) {
      String text = Files.readString(SCRIPT.resolveSibling(name));
      Files.writeString(checkout.resolve(name), text.replaceAll(" /(usr|opt)/", " /hidden/"));
    }
  }

  private void program(String name, String script) throws IOException {
    Path file = Files.writeString(directory.resolve("bin/" + name), "#!/bin/sh\n" + script + "\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }

  /** Runs the script with a few basic programs on its PATH, and returns its output. */
  private String run(String arguments) throws IOException, InterruptedException {
    Path script = checkout.resolve("millrace");
    ProcessBuilder builder =
        new ProcessBuilder(
            Stream.concat(
                    Stream.of("/usr/bin/bash", script.toString()),
                    Stream.of(arguments.split(" ")).filter(word -> !word.isEmpty()))
                .toList());
    builder.environment().clear();
    builder.environment().putAll(environment);
    Process process = builder.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
    return output;
  }

  private static List<String> filesOf(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> String.valueOf(file.getFileName())).toList();
    }
  }
}
