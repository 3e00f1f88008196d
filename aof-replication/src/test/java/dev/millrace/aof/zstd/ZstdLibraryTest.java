package dev.millrace.aof.zstd;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class ZstdLibraryTest {
  @Test
  void theNativeLibraryIsLoadedFromMemory() throws IOException {
    ZstdLibrary.load();

    assertThat(Files.readAllLines(Path.of("/proc/self/maps")))
        .filteredOn(mapping -> mapping.contains("libzstd-jni"))
        .isNotEmpty()
        .allMatch(mapping -> mapping.contains("/memfd:"));
  }
}
