package dev.millrace.aof.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests atomic replacement of a small file, and cleanup of the temporary file. */
class WholeFileTest {
  @TempDir Path directory;

  @Test
  void shouldReplaceAFileDespiteALeftoverTemporaryFile() throws IOException {
    Path file = Files.writeString(directory.resolve("nodes.conf"), "the old content, much longer");
    Path fresh = Files.writeString(directory.resolve("nodes.conf.new"), "half of something lost");

    WholeFile.write(file, fresh, "new".getBytes(StandardCharsets.UTF_8));

    assertThat(file).hasContent("new");
    assertThat(fresh).doesNotExist();
  }

  @Test
  void shouldLeaveTheOldFileWhenTheNewOneCannotBeWritten() throws IOException {
    Path file = Files.writeString(directory.resolve("nodes.conf"), "old");
    Path fresh = Files.createDirectory(directory.resolve("nodes.conf.new"));

    assertThatThrownBy(() -> WholeFile.write(file, fresh, "new".getBytes(StandardCharsets.UTF_8)))
        .isInstanceOf(IOException.class);

    assertThat(file).hasContent("old");
  }
}
