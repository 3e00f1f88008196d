package dev.millrace.engine.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests writing the PID file when the existing file names another running process. */
class PidFileTest {
  private static final String OURS = Long.toString(ProcessHandle.current().pid());

  @TempDir Path directory;
  private Process other;
  private Path file;

  @BeforeEach
  void startAnother() throws Exception {
    other = new ProcessBuilder("cat").start();
    other.getOutputStream().write('x');
    other.getOutputStream().flush();
    assertThat(other.getInputStream().read()).isEqualTo('x');
    file = Files.writeString(directory.resolve("pid"), other.pid() + "\n");
  }

  @AfterEach
  void killOther() {
    other.destroyForcibly();
  }

  @Test
  void shouldReplaceThePidFileOnlyAfterTheOtherProcessExits() throws Exception {
    Files.setLastModifiedTime(file, FileTime.from(Instant.now().plusSeconds(60)));
    PidFile.write(file);
    assertThat(file).hasContent(Long.toString(other.pid()));

    other.destroyForcibly();
    await().untilAsserted(() -> assertThat(file).hasContent(OURS));
  }

  @Test
  void shouldReplaceAStaleFileEvenIfItsPidWasReused() throws Exception {
    Files.setLastModifiedTime(file, FileTime.from(Instant.EPOCH));
    PidFile.write(file);
    assertThat(file).hasContent(OURS);
  }
}
