package dev.millrace.aof.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileErrorsTest {
  @TempDir Path directory;

  @Test
  void shouldReportTheFileOwnerWhenAccessIsDenied() throws Exception {
    Path file = Files.writeString(directory.resolve("dump.rdb"), "");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
    String user = Files.getOwner(file).toString();

    assertThat(FileErrors.of(new AccessDeniedException(file.toString())))
        .isEqualTo(
            file
                + ": Permission denied (this process runs as "
                + user
                + "; the file belongs to "
                + user
                + ", mode 640)");
  }

  @Test
  void shouldReportTheDirectoryOwnerWhenAFileCannotBeCreated() throws Exception {
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("r-xr-x---"));

    assertThat(FileErrors.cause(new AccessDeniedException(directory.resolve("new").toString())))
        .contains("; the directory " + directory + " belongs to ")
        .endsWith(", mode 550)");
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
  }

  @Test
  void shouldAddTheCauseThatJavaOmitsFromTheMessage() {
    assertThat(FileErrors.of(new NoSuchFileException("/a/b")))
        .isEqualTo("/a/b: No such file or directory");
    assertThat(FileErrors.of(new FileSystemException("/a/b", null, "Read-only file system")))
        .isEqualTo("/a/b: Read-only file system");
    assertThat(FileErrors.of(new IOException("what it says"))).isEqualTo("what it says");
    assertThat(FileErrors.of(new UncheckedIOException(null, new IOException())))
        .contains("IOException");
    assertThat(FileErrors.of(new InvalidPathException("p?", "Malformed input or input contains …")))
        .contains("LC_ALL=C.UTF-8");
  }

  @Test
  void shouldWrapOnlyExceptionsThatLackADescription() {
    IOException full = new DiskFullException("no room for x", new IOException("full"));

    assertThat(FileErrors.withReadableMessage(full)).isSameAs(full);
    assertThat(FileErrors.withReadableMessage(new NoSuchFileException("/a")))
        .hasMessage("/a: No such file or directory");
  }

  @Test
  void shouldRecognizeTooManyOpenFilesInAWrappedException() {
    IOException cause = new FileSystemException("/a", null, "Too many open files");
    assertThat(FileErrors.isLackOfDescriptors(new IOException("cannot write", cause))).isTrue();
    assertThat(FileErrors.isLackOfDescriptors(new IOException("cannot write", new IOException())))
        .isFalse();
  }
}
