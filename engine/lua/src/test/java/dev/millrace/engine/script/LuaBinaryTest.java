package dev.millrace.engine.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests loading the native Lua library from memory and from directories. */
class LuaBinaryTest {
  /** The offset of {@code e_machine} in the ELF header. */
  private static final int MACHINE = 18;

  @TempDir Path directory;

  @Test
  void shouldLoadTheLibraryFromMemoryWithoutADirectory() throws IOException {
    assertThat(LuaBinary.load(List.of()).find("lua_newstate")).isPresent();
  }

  @Test
  void shouldSkipAnUnusableDirectoryAndDeleteTheExtractedFile() throws IOException {
    List<Path> directories = List.of(directory.resolve("missing"), directory);
    assertThat(
            LuaBinary.loadFromDirectory(LuaBinary.read(), directories, List.of())
                .find("lua_newstate"))
        .isPresent();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void shouldReportWhyEachLocationFailed() throws IOException {
    Path file = Files.createFile(directory.resolve("file"));
    byte[] foreign = LuaBinary.read();
    foreign[MACHINE] ^= 1;
    assertThatThrownBy(() ->
            LuaBinary.loadFromDirectory(
                foreign, List.of(file, directory), List.of("from memory: no")))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("cannot load the Lua library from memory: no; or from " + file + ": ")
        .hasMessageEndingWith(
            "; or from "
                + directory
                + ": the system does not allow loading code from there (mounted noexec?)");
    assertThat(directory).isDirectoryNotContaining("glob:**lua*");
  }
}
