package dev.millrace.aof.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A short run of {@link PrependStress} under jcstress. */
@Tag("long")
class PrependStressTest {
  @Test
  void l3_aPinShouldFindItsSegmentWhileOlderOnesAreAdded(@TempDir Path directory)
      throws IOException, InterruptedException {
    Path log = directory.resolve("log");
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.add("--sun-misc-unsafe-memory-access=allow");
    command.addAll(List.of("org.openjdk.jcstress.Main", "-t", PrependStress.class.getName()));
    command.addAll(List.of("-f", "1", "-iters", "2", "-time", "1000", "-sc", "false"));
    command.addAll(List.of("-af", "NONE", "-spinStyle", "THREAD_YIELD", "-v"));
    command.addAll(List.of("-r", directory.resolve("report").toString()));
    command.add("-jvmArgs");
    command.add("--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow");
    Process process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    boolean ended = process.waitFor(5, TimeUnit.MINUTES);
    process.destroyForcibly();
    String output = Files.readString(log);
    System.out.println(output);

    assertThat(ended).as(output).isTrue();
    assertThat(process.exitValue()).as(output).isZero();
    assertThat(output).contains("Results: 1 planned; 1 passed, 0 failed");
  }
}
