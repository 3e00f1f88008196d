package dev.millrace.engine.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.config.Config;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileVersionsTest {
  @Test
  void shouldDetectAChangeWithUnchangedSizeAndMtime(@TempDir Path directory) throws Exception {
    Config config = new Config();
    config.set(List.of("tls-cert-file", "server.crt"), false);
    Path file = Files.writeString(directory.resolve("server.crt"), "old");
    FileTime written = Files.getLastModifiedTime(file);
    FileVersions before = FileVersions.of(config.tls, directory);
    assertThat(FileVersions.of(config.tls, directory)).isEqualTo(before);

    // The change is visible only after the file system's clock has advanced, so rewrite the file
    // until then.
    await()
        .until(() -> {
          Files.setLastModifiedTime(Files.writeString(file, "new"), written);
          return !FileVersions.of(config.tls, directory).equals(before);
        });
  }
}
