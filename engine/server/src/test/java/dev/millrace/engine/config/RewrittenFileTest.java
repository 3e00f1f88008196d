package dev.millrace.engine.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.catchIOException;

import dev.millrace.engine.simulation.disk.Device;
import dev.millrace.engine.simulation.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.SplittableRandom;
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

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
  void aRewriteThatSucceedsDespiteAnIoErrorShouldBeDurable(int failingOperation)
      throws IOException {
    FailingOnce fault = new FailingOnce();
    SimulatedDisk disk = new SimulatedDisk(fault.device, () -> 0, 1 << 20);
    Path file = disk.mount().getPath("/nodes.conf");
    Path temp = file.resolveSibling("temp");
    RewrittenFile.write(file, temp, new byte[] {1});

    fault.operationsLeft = failingOperation;
    IOException failure = catchIOException(() -> RewrittenFile.write(file, temp, new byte[] {2}));

    assertThat(disk.readSynced("/", "nodes.conf")).containsExactly(failure == null ? 2 : 1);
  }

  private static final class FailingOnce {
    final Device device = new Device(new SplittableRandom(1), _ -> beforeOperation());
    int operationsLeft;

    private void beforeOperation() {
      device.repair();
      if (--operationsLeft == 0) {
        EnumSet.allOf(Device.Operation.class).forEach(device::fail);
      }
    }
  }

  @Test
  void shouldThrowIfTheDirectoryDoesNotExist(@TempDir Path directory) {
    assertThatIOException()
        .isThrownBy(() -> RewrittenFile.write(directory.resolve("missing/a.conf"), new byte[1]));
  }
}
