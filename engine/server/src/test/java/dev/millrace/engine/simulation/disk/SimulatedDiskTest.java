package dev.millrace.engine.simulation.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.files.DiskFullException;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.WholeFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class SimulatedDiskTest {
  private final SimulatedDisk disk =
      new SimulatedDisk(new Device(new SplittableRandom(1), _ -> {}), () -> 0, 1 << 20);
  private final Path file = disk.mount().getPath("/file");

  @Test
  void aRestoredVolumeHasTheFilesOfItsSnapshotAlsoAfterAPowerFailure() throws IOException {
    Files.writeString(file, "old");
    SimulatedDisk snapshot = disk.snapshot();
    Files.writeString(file, "new");
    Files.writeString(file.resolveSibling("later"), "new");

    disk.restore(snapshot);
    disk.cutPower(new SplittableRandom(1));

    assertThat(disk.list("/")).containsOnlyKeys("file");
    assertThat(Files.readString(file)).isEqualTo("old");
  }

  @Test
  void openingAnAofDirectoryMakesItDurableWhoeverHasCreatedIt() throws IOException {
    for (int seed = 0; seed < 20; seed++) {
      Path directory = file.resolveSibling("aof" + seed);
      Files.createDirectories(directory.resolve("ledger"));
      new FileSegmentStore(directory).syncDirectory();

      disk.cutPower(new SplittableRandom(seed));

      assertThat(Files.isDirectory(directory)).as("seed %d", seed).isTrue();
    }
  }

  @Test
  void aPowerFailureLosesOnlyUnsyncedChanges() throws IOException {
    Set<String> outcomes = new TreeSet<>();
    for (int seed = 0; seed < 100; seed++) {
      WholeFile.write(file, file.resolveSibling("fresh"), "old".getBytes(StandardCharsets.UTF_8));
      Files.move(
          Files.writeString(file.resolveSibling("fresh"), "new"),
          file,
          StandardCopyOption.ATOMIC_MOVE);
      disk.cutPower(new SplittableRandom(seed));
      outcomes.add(Files.readString(file));
    }
    assertThat(outcomes).containsExactly("", "\0\0\0", "new", "old");
  }

  @Test
  void aPowerFailureMayLeaveAHoleInAFile() throws IOException {
    Set<String> outcomes = new TreeSet<>();
    for (int seed = 0; seed < 100; seed++) {
      WholeFile.write(file, file.resolveSibling("fresh"), new byte[0]);
      Files.writeString(file, "x".repeat(2048));
      disk.cutPower(new SplittableRandom(seed));
      outcomes.add(Files.readString(file).replaceAll("x+", "x").replaceAll("\0+", "-"));
    }

    assertThat(outcomes).contains("x", "x-", "x-x");
  }

  @Test
  void aRetriedFsyncMaySucceedAlthoughPagesWereDropped() throws IOException {
    WholeFile.write(file, file.resolveSibling("fresh"), new byte[0]);
    try (FileChannel open = FileChannel.open(file)) {
      for (int i = 0; i < 20; i++) {
        open.write(ByteBuffer.wrap(new byte[] {'x'}));
        disk.device().fail(Device.Operation.FSYNC);
        assertThatThrownBy(() -> open.force(false)).hasMessage("Input/output error");
        disk.device().repair();
        open.force(false);
      }
    }
    assertThat(Files.readString(file)).isEqualTo("x".repeat(20));

    assertThat(disk.evictPageCache()).isTrue();
    assertThat(Files.readString(file)).hasSize(20).contains("\0");
  }

  @Test
  void aDeletedFileOccupiesSpaceUntilClosed() throws IOException {
    FileChannel open = FileChannel.open(Files.write(file, new byte[8192]));
    Files.delete(file);
    assertThat(open.read(ByteBuffer.allocate(10_000))).isEqualTo(8192);
    assertThat(disk.orphanedBytes()).isEqualTo(8192);
    file.getFileSystem().close();
    assertThat(disk.freeBytes()).isEqualTo(1 << 20);
  }

  @Test
  void aFullDiskShouldCauseAPartialWrite() throws IOException {
    disk.fillUpTo(4096);
    try (SegmentFile segment = new FileSegmentStore(file).create("segment")) {
      assertThatThrownBy(() -> segment.write(ByteBuffer.allocate(5000), 0))
          .isInstanceOf(DiskFullException.class);
      assertThat(segment.size()).isEqualTo(4096);
    }
  }
}
