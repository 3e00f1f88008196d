package dev.millrace.engine.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the cleanup of leftover temporary files at startup. */
@Timeout(60)
@Tag("server")
class LeftoverFilesTest {
  /** A process ID that cannot exist, because it exceeds the kernel's limit. */
  private static final long DEAD_PID = 99_999_999;

  @TempDir Path directory;

  private List<String> temporary() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> String.valueOf(file.getFileName()))
          .filter(name -> name.startsWith("temp-") || name.endsWith(".tmp"))
          .toList();
    }
  }

  @Test
  void shouldDeleteOnlyTemporaryFilesLeftByMillrace() throws IOException {
    List<String> ours =
        List.of(
            "temp-" + DEAD_PID + "-dump.rdb",
            "temp-" + ProcessHandle.current().pid() + "-dump.rdb",
            "temp-digest-123.rdb",
            "temp-1234567890123456789",
            "users.acl.1234567890123456789.tmp");
    List<String> others =
        List.of(
            "temp-" + DEAD_PID + ".rdb",
            "temp-1700000000." + DEAD_PID + ".rdb",
            "temp-" + DEAD_PID + "-other.rdb",
            "temp-2024",
            "notes.1234567890123456789.tmp");
    for (String name : Stream.concat(ours.stream(), others.stream()).toList()) {
      Files.createFile(directory.resolve(name));
    }
    Path users = Files.createFile(directory.resolve("users.acl"));

    InProcessServer.start(directory, "--appendonly", "no", "--aclfile", users.toString()).close();

    assertThat(temporary()).containsExactlyInAnyOrderElementsOf(others);
  }

  @Test
  void shouldKeepAnOperatorsFilesWhoseNamesResembleLeftovers() throws IOException {
    List<Path> files =
        Stream.of("temp-202701021200", "appendonlydir-replicas.saved/dump.rdb")
            .map(directory::resolve)
            .toList();
    for (Path file : files) {
      Files.createDirectories(file.getParent());
      Files.writeString(file, "data");
    }

    InProcessServer.start(directory).close();

    assertThat(files).allSatisfy(file -> assertThat(file).hasContent("data"));
  }

  @Test
  void aStartWithoutAnAofShouldDeleteOnlyTheTemporaryFilesOfAnEarlierAof() throws IOException {
    try (InProcessServer earlier = InProcessServer.start(directory)) {
      earlier.client().call("SET", "k", "v");
      earlier.client().call("BGREWRITEAOF");
      await()
          .until(() ->
              earlier.infoNumber("persistence", "aof_rewrites") == 1
                  && earlier.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
    }
    Path aof = directory.resolve("appendonlydir");
    String[] files = aof.toFile().list();
    Files.createFile(aof.resolve("temp-base.rdb"));

    InProcessServer.start(directory, "--appendonly", "no", "--save", "").close();

    assertThat(aof.toFile().list()).containsExactlyInAnyOrder(files);
  }

  @Test
  void shouldKeepTheFileOfAServerThatIsSaving() throws IOException {
    try (InProcessServer saving =
        InProcessServer.start(directory, "--appendonly", "no", "--rdb-key-save-delay", "1000000")) {
      for (int i = 0; i < 100; i++) {
        saving.client().call("SET", "key" + i, "value");
      }
      saving.client().call("BGSAVE");
      List<String> written = await().until(this::temporary, names -> !names.isEmpty());

      InProcessServer.start(directory, "--appendonly", "no", "--save", "").close();

      assertThat(temporary()).isEqualTo(written);
      saving.client().call("CONFIG", "SET", "rdb-key-save-delay", "0");
      saving.client().call("FLUSHALL");
    }
  }
}
