package dev.millrace.engine.integration.durability;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.BaseName;
import dev.millrace.engine.integration.BrokenSync;
import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.integration.Segments;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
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
class AofRepairTest {
  private static final String[] SMALL = {
    "repl-backlog-size 16kb", "aof-segment-size 256kb", "auto-aof-rewrite-percentage 0"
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

  private static InProcessServer realMaster(Path data) {
    return InProcessServer.start(data, ("--" + String.join(" --", SMALL)).split(" ", -1));
  }

  private static SimulatedServer master() {
    SimulatedServer master = SimulatedServer.start(SMALL);
    fill(
        master,
        () -> {
          master.client().text("BGREWRITEAOF");
          eventually(() -> master.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
        });
    // A fault then changes the mtime of its file.
    sleepMillis(1);
    return master;
  }

  /** Gives the AOF a base snapshot, with segments both before and after the snapshot. */
  private static void fill(Peer master, Runnable rewrite) {
    Traffic.set(master.client(), "old", 3000, 500, 2_000_000);
    rewrite.run();
    Traffic.set(master.client(), "new", 3000, 500, 600_000);
    master.client().text("SET", "last", "v".repeat(100));
    master.client().text("WAITAOF", 1, 0, 0);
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
    try (FileChannel open = FileChannel.open(file, StandardOpenOption.WRITE)) {
      open.write(ByteBuffer.wrap(new byte[] {1, 2, 3, 4, 5, 6, 7, 8}), open.size() - 20);
    }
  }

  @Simulated
  @ParameterizedTest
  @EnumSource
  void theBackgroundCheckShouldRepairTheAof(Fault fault) throws IOException {
    try (SimulatedServer master = master()) {
      inject(master.logDirectory(), fault);

      eventually(() -> {
        Map<String, String> info = master.info("persistence");
        return !"0".equals(info.get("aof_bad_files")) && "0".equals(info.get("aof_needs_repair"));
      });
      assertThat(master.client().text("SET", "after", "v")).isEqualTo("OK");
      String digest = master.digest();
      master.stop();
      master.restart();
      assertThat(master.digest()).isEqualTo(digest);
    }
  }

  @Simulated
  @ParameterizedTest
  @EnumSource(names = {"BASE_DELETED", "BASE_CORRUPTED", "OPEN_SEGMENT_DELETED", "DIRECTORY_MOVED"})
  void aShutdownShouldDetectAndRepairMissingOrCorruptAofFiles(Fault fault) throws IOException {
    try (SimulatedServer master = master()) {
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
    try (InProcessServer master = realMaster(data)) {
      master.client().text("SET", "before", "v");
      Files.move(data, directory.resolve("gone"));
      Traffic.set(master.port(), "after", 3000, 500, 600_000);
      String digest = master.digest();

      master.stop();
      master.restart();

      assertThat(master.digest()).isEqualTo(digest);
    }
  }

  @Simulated
  @Test
  void l8_aMissingSegmentShouldCauseAnImmediateFullSync() throws IOException {
    try (SimulatedServer master = master()) {
      master.client().text("DEBUG", "PAUSE-CRON", 1);
      Files.delete(Segments.of(master.logDirectory()).get(2));

      String id = master.infoField("replication", "master_replid");
      try (RespClient link = master.connect()) {
        link.text("REPLCONF", "capa", "psync2");
        link.send("PSYNC", id, 1);
        assertThat(link.nextLine()).startsWith("+FULLRESYNC");
      }
      assertThat(master.infoField("replication", "last_resync")).contains("missing or corrupt");
    }
  }

  @Test
  void l8_aFullSyncShouldNotSendACorruptSnapshot() throws IOException {
    try (InProcessServer master = realMaster(directory)) {
      fill(master, () -> BrokenSync.rewrite(master));
      BrokenSync.rewrite(master);
      master.client().text("DEBUG", "PAUSE-CRON", 1);
      Path base = master.logDirectory().resolve(new BaseName(master.offset()).fileName());
      FileTime written = Files.getLastModifiedTime(base);
      corrupt(base);
      // The file system's clock may be too coarse to show that write.
      Files.setLastModifiedTime(base, FileTime.fromMillis(written.toMillis() + 1000));

      try (RealRedis replica = Followers.stock(master.port())) {
        Followers.awaitEqual(master, replica);
        assertThat(replica.log()).doesNotContainIgnoringCase("checksum");
      }
    }
  }
}
