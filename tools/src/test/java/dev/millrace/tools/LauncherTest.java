package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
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

  @TempDir private Path directory;
  private Path checkout;

  @BeforeEach
  void makeCheckout() throws IOException {
    checkout = Files.createDirectory(directory.resolve("checkout"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "--help", "-h", "server --help", "aof -h"})
  void shouldPrintHelpWithoutBuilding(String arguments) throws Exception {
    assertThat(run(arguments)).contains("server [redis.conf]", "compare HOST:PORT HOST:PORT");
    assertThat(filesOf(checkout)).containsExactly("millrace");
  }

  @Test
  void shouldReportThatMavenIsMissing() throws Exception {
    Files.createDirectories(checkout.resolve("tools"));
    Files.copy(
        SCRIPT.resolveSibling("config/jdk.sh"),
        Files.createDirectory(checkout.resolve("config")).resolve("jdk.sh"));
    assertThat(run("server")).contains("is not built yet, and building needs Maven 3.8 or later");
  }

  /** Runs the script without a home directory or Maven, and returns its output. */
  private String run(String arguments) throws IOException, InterruptedException {
    Path script = Files.copy(SCRIPT, checkout.resolve("millrace"));
    Path tools = Files.createDirectories(directory.resolve("bin"));
    for (String tool : List.of("bash", "cat", "id", "mkdir", "rm", "dirname", "readlink")) {
      Path found = tools.resolve(tool);
      Files.writeString(found, "#!/bin/sh\nexec /usr/bin/" + tool + " \"$@\"\n");
      Files.setPosixFilePermissions(found, PosixFilePermissions.fromString("rwx------"));
    }
    ProcessBuilder builder =
        new ProcessBuilder(
            Stream.concat(
                    Stream.of("/usr/bin/bash", script.toString()),
                    Stream.of(arguments.split(" ")).filter(word -> !word.isEmpty()))
                .toList());
    builder.environment().clear();
    builder.environment().put("PATH", tools.toString());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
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
