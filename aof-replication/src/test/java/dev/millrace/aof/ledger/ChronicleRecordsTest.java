package dev.millrace.aof.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Chronicle initializes once per JVM, so this test starts another. */
@Tag("slow")
class ChronicleRecordsTest {
  @Test
  void anUnusableTemporaryDirectoryShouldLeaveNothingInTheWorkingDirectory(@TempDir Path directory)
      throws IOException, InterruptedException {
    Path work = Files.createDirectory(directory.resolve("work"));
    Path output = directory.resolve("output");
    List<String> command = new ArrayList<>();
    command.add(ProcessHandle.current().info().command().orElseThrow());
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(flag -> flag.startsWith("--"))
        .forEach(command::add);
    // Root could write to a directory without permissions, but not below a file.
    command.add("-Djava.io.tmpdir=" + output.resolve("tmp"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), getClass().getName()));

    Process process =
        new ProcessBuilder(command)
            .directory(work.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();

    assertThat(process.waitFor()).as("%s", Files.readString(output)).isZero();
    assertThat(work.toFile().list()).containsExactly("ledger");
  }

  public static void main(String[] arguments) throws IOException {
    ChronicleRecords.create(Files.createDirectory(Path.of("ledger"))).close();
  }
}
