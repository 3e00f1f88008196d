package dev.millrace.engine.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.format.BaseName;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.PartialSync;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.Traffic;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests a master whose AOF files are deleted or corrupted while it runs. */
@Timeout(120)
@Tag("server")
class BadFilesTest {
  private static final String[] SMALL = {
    "--repl-backlog-size",
    "16kb",
    "--aof-segment-size",
    "256kb",
    "--auto-aof-rewrite-percentage",
    "0"
  };

  @TempDir Path directory;

  /** The ways in which an operator or a disk can corrupt the AOF. */
  enum Fault {
    BASE_DELETED,
    BASE_CORRUPTED,
    SEGMENT_TRUNCATED,
    OPEN_SEGMENT_DELETED,
    OPEN_SEGMENT_CORRUPTED,
    DIRECTORY_MOVED
  }

  /**
   * Starts a master whose AOF has a base snapshot, with segments both before and after the
   * snapshot.
   */
  private InProcessServer master() {
    InProcessServer master = InProcessServer.start(directory, SMALL);
    Traffic.set(master.port(), "old", 3000, 500, 2_000_000);
    master.client().text("BGREWRITEAOF");
    await().until(() -> master.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
    Traffic.set(master.port(), "new", 3000, 500, 600_000);
    master.client().text("SET", "last", "v".repeat(100));
    master.client().text("WAITAOF", 1, 0, 0);
    return master;
  }

  private static void inject(Path log, Fault fault) throws IOException {
    List<Path> segments = Segments.of(log);
    switch (fault) {
      case BASE_DELETED -> Files.delete(base(log));
      case BASE_CORRUPTED -> corrupt(base(log));
      case SEGMENT_TRUNCATED -> Files.write(segments.get(segments.size() - 2), new byte[0]);
      case OPEN_SEGMENT_DELETED -> Files.delete(segments.getLast());
      case OPEN_SEGMENT_CORRUPTED -> corrupt(segments.getLast());
      case DIRECTORY_MOVED -> Files.move(log, log.resolveSibling("moved"));
    }
  }

  private static Path base(Path log) throws IOException {
    try (Stream<Path> files = Files.list(log)) {
      return files.filter(file -> file.toString().endsWith(".rdb")).findFirst().orElseThrow();
    }
  }

  private static void corrupt(Path file) throws IOException {
    FileTime written = Files.getLastModifiedTime(file);
    try (FileChannel open = FileChannel.open(file, StandardOpenOption.WRITE)) {
      open.write(ByteBuffer.wrap(new byte[] {1, 2, 3, 4, 5, 6, 7, 8}), open.size() - 20);
    }
    // Advance the mtime explicitly, because the file system's clock may be too coarse to show this
    // write.
    Files.setLastModifiedTime(file, FileTime.fromMillis(written.toMillis() + 1000));
  }

  @ParameterizedTest
  @EnumSource
  void theBackgroundCheckShouldRepairTheAof(Fault fault) throws IOException {
    try (InProcessServer master = master()) {
      inject(master.logDirectory(), fault);

      await()
          .atMost(Followers.TIMEOUT)
          .until(() -> {
            Map<String, String> info = master.info("persistence");
            return !"0".equals(info.get("aof_bad_files"))
                && "0".equals(info.get("aof_needs_repair"));
          });
      assertThat(master.client().text("SET", "after", "v")).isEqualTo("OK");
      String digest = master.digest();
      master.stop();
      master.restart();
      assertThat(master.digest()).isEqualTo(digest);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"BASE_DELETED", "BASE_CORRUPTED", "OPEN_SEGMENT_DELETED", "DIRECTORY_MOVED"})
  void aShutdownShouldDetectAndRepairMissingOrCorruptAofFiles(Fault fault) throws IOException {
    try (InProcessServer master = master()) {
      master.client().text("DEBUG", "PAUSE-CRON", 1);
      String digest = master.digest();
      inject(master.logDirectory(), fault);

      master.stop();
      master.restart();

      assertThat(master.digest()).isEqualTo(digest);
    }
  }

  @Test
  void theAofShouldBeRecreatedIfTheDataDirectoryDisappears() throws IOException {
    Path data = Files.createDirectory(directory.resolve("data"));
    try (InProcessServer master = InProcessServer.start(data, SMALL)) {
      master.client().text("SET", "before", "v");
      Files.move(data, directory.resolve("gone"));
      Traffic.set(master.port(), "after", 3000, 500, 600_000);
      String digest = master.digest();

      master.stop();
      master.restart();

      assertThat(master.digest()).isEqualTo(digest);
    }
  }

  @Test
  void l8_aMissingSegmentShouldCauseAnImmediateFullSync() throws IOException {
    try (InProcessServer master = master()) {
      master.client().text("DEBUG", "PAUSE-CRON", 1);
      Files.delete(Segments.of(master.logDirectory()).get(2));

      String id = master.infoField("replication", "master_replid");
      try (PartialSync link = PartialSync.request(master.port(), id, 0)) {
        assertThat(link.reply()).startsWith("+FULLRESYNC");
      }
      assertThat(master.infoField("replication", "last_resync")).contains("missing or corrupt");
    }
  }

  @Test
  void l8_aFullSyncShouldNotSendACorruptSnapshot() throws IOException {
    try (InProcessServer master = master()) {
      master.client().text("BGREWRITEAOF");
      await().until(() -> master.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
      master.client().text("DEBUG", "PAUSE-CRON", 1);
      corrupt(master.logDirectory().resolve(new BaseName(master.offset()).fileName()));

      try (RealRedis replica = Followers.stock(master.port())) {
        Followers.awaitEqual(master, replica);
        assertThat(replica.log()).doesNotContainIgnoringCase("checksum");
      }
    }
  }
}
