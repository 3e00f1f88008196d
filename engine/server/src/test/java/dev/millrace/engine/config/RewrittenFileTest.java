package dev.millrace.engine.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RewrittenFileTest {
  @ParameterizedTest
  @ValueSource(strings = {"", "port 1\n", "port 7000\n", "port 7000\nmaxmemory 1gb\n"})
  void shouldWriteInPlaceWhereTheFileCannotBeReplaced(String content, @TempDir Path directory)
      throws IOException {
    Path file = Files.writeString(directory.resolve("a.conf"), "port 6379\n");
    Path sameInode = Files.createLink(directory.resolve("link"), file);
    RewrittenFile.write(
        file, directory.resolve("missing/a.tmp"), content.getBytes(StandardCharsets.UTF_8));
    assertThat(Files.readString(sameInode)).isEqualTo(content);
  }

  @Test
  void shouldReplaceTheFileAtomicallyAndKeepItsPermissions(@TempDir Path directory)
      throws IOException {
    Path file = Files.writeString(directory.resolve("a.conf"), "old");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
    Path oldInode = Files.createLink(directory.resolve("link"), file);
    RewrittenFile.write(file, "new".getBytes(StandardCharsets.UTF_8));
    assertThat(file).hasContent("new");
    assertThat(oldInode).hasContent("old");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-r-----");
  }

  @Test
  void shouldThrowIfTheDirectoryDoesNotExist(@TempDir Path directory) {
    assertThatIOException()
        .isThrownBy(() -> RewrittenFile.write(directory.resolve("missing/a.conf"), new byte[1]));
  }
}
