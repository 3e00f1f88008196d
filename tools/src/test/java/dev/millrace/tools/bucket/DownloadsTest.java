package dev.millrace.tools.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class DownloadsTest {
  @TempDir Path work;

  /** By default, the work directory is the system's temporary directory. */
  @ParameterizedTest
  @EnumSource
  void closingShouldKeepTheOtherFilesOfTheWorkDirectory(Downloads.Mode mode) throws IOException {
    Path other = Files.createFile(work.resolve("other"));

    new Downloads(mode, work, _ -> {}).close();

    assertThat(other).exists();
  }
}
