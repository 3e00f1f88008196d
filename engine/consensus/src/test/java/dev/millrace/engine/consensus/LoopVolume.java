package dev.millrace.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.SystemCall;
import dev.millrace.engine.testing.NetworkNamespace;
import dev.millrace.engine.testing.Program;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;

/** A real file system in an image file, which can lose its page cache as in a power failure. */
final class LoopVolume implements AutoCloseable {
  private static final long FS_IOC_SHUTDOWN = 0x8004587DL;

  /** What becomes of the metadata that was not fsynced. The data is lost in both cases. */
  enum Metadata {
    KEPT(1),
    LOST(2);

    private final int shutdownFlag;

    Metadata(int shutdownFlag) {
      this.shutdownFlag = shutdownFlag;
    }
  }

  private final Path home = NetworkNamespace.newDirectory().toRealPath();
  private final Path root = home.resolve("volume");

  /** Use in a {@link NetworkNamespace}, whose mounts end with it. */
  LoopVolume(String fileSystem) throws IOException {
    // In memory, so that an fsync does not wait for the host's disk.
    shell("mount -t tmpfs tmpfs .");
    shell("truncate -s 2G image; mkfs." + fileSystem + " -q image; mkdir volume");
    shell("mount -o loop image volume");
  }

  /** Creates a directory that survives a power failure. */
  String directory(String name) {
    shell("mkdir volume/" + name + "; sync -f volume");
    return root.resolve(name).toString();
  }

  /** Stops the file system without a flush, and mounts it again. Kill its users first. */
  void cutPower(Metadata metadata) throws IOException {
    Path witness = Files.writeString(root.resolve("witness"), "never fsynced");
    try (Arena arena = Arena.ofConfined()) {
      long descriptor =
          SystemCall.returningInt("open").call(arena.allocateFrom(root.toString()).address());
      try {
        // The call would stop any file system, so make sure that this is the image.
        assertThat(shell("cat /sys/dev/block/$(mountpoint -d volume)/loop/backing_file").strip())
            .isEqualTo(home.resolve("image").toString());
        long flag = arena.allocateFrom(ValueLayout.JAVA_INT, metadata.shutdownFlag).address();
        assertThat(SystemCall.returningInt("ioctl").call(descriptor, FS_IOC_SHUTDOWN, flag))
            .isZero();
      } finally {
        SystemCall.returningInt("close").call(descriptor);
      }
    }
    shell("umount volume; mount -o loop image volume");
    assertThat(Files.exists(witness) ? Files.readString(witness) : "").doesNotContain("fsynced");
    Files.deleteIfExists(witness);
  }

  private String shell(String script) {
    return Program.run(home, "sh", "-ec", script).outputOfSuccess();
  }

  @Override
  public void close() {
    shell("umount --lazy volume $PWD");
  }
}
