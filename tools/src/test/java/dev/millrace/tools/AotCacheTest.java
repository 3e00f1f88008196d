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
 * Tests when {@code config/rehearse.sh} keeps an AOT cache. A stand-in for {@code java} writes the
 * file at once, as a JVM does even after an incomplete run, and then starts a real server.
 */
@Tag("server")
class AotCacheTest {
  private static final Path SCRIPT = Path.of("..", "config", "rehearse.sh").toAbsolutePath();

  @TempDir private Path directory;

  private int makeCache(String training, String trial) throws IOException, InterruptedException {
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
    Files.writeString(directory.resolve("once.txt"), "SET k v\n");
    Files.writeString(directory.resolve("often.txt"), "INCR n\n");
    Files.createDirectory(directory.resolve("lib"));
    Files.writeString(directory.resolve("lib/server.aot"), "old\n");
    String call = "set -eu; . \"$0\"; make_cache . ./java . lib lib/server.aot";
    Process shell =
        new ProcessBuilder(List.of("bash", "-c", call, SCRIPT.toString()))
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    System.out.print(new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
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
}
