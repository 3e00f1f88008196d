package dev.millrace.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.bench.servers.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the packaged jar as a user does. The tag makes Maven package it first. */
@Tag("server")
class BenchmarksJarTest {
  @Test
  void theJarShouldRunABenchmarkInThreeForksWithTheFlagsOfMillrace() throws IOException {
    String java = System.getProperty("java.home") + "/bin/java";
    String jar = System.getProperty("millrace.build.directory") + "/benchmarks.jar";
    List<String> command = new ArrayList<>(List.of(java, "-Djmh.ignoreLock=true", "-jar", jar));
    command.addAll(List.of("BacklogBenchmark.append -wi 0 -i 1 -r 10ms -foe true".split(" ", -1)));
    List<String> flags = Files.readAllLines(Path.of("../config/jvm.flags"));

    assertThat(Programs.output(new ProcessBuilder(command)))
        .contains("# Fork: 3 of 3", "ns/op")
        .contains(flags.stream().filter(line -> line.startsWith("-")).toList());
  }
}
