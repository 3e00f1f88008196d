package dev.millrace.engine.integration.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.integration.Segments;
import dev.millrace.engine.recovery.stream.UnitScanner;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.PartialSync;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.Traffic;
import dev.millrace.process.SlowLink;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests faults while a master sends AOF segments to a replica: the link breaks at any byte, the
 * master dies, or a segment is deleted or truncated.
 *
 * <p>Run longer with {@code -Dmillrace.cuts=1000} and {@code -Dmillrace.kills=100}; vary the faults
 * with {@code -Dmillrace.cuts.seed=N}.
 */
@Timeout(value = 2, unit = TimeUnit.HOURS)
@Tag("server")
class TransferFaultsTest {
  private static final int DISCONNECTS = Integer.getInteger("millrace.cuts", 40);
  private static final int KILLS = Integer.getInteger("millrace.kills", 3);
  private static final long SEED = Long.getLong("millrace.cuts.seed", 20_261_130);
  private static final long MEGABYTE = 1 << 20;
  private static final long FAST = 4096 * MEGABYTE;
  private static final String[] SMALL = {
    "--repl-backlog-size",
    "16kb",
    "--aof-segment-size",
    "256kb",
    "--auto-aof-rewrite-percentage",
    "0"
  };

  @Test
  void l1_aTransferShouldResumeAfterADisconnectAtAnyByte() throws Exception {
    SplittableRandom random = new SplittableRandom(SEED);
    try (InProcessServer master = InProcessServer.start(SMALL)) {
      Traffic.set(master.port(), "key", 3000, 1500, 6 * MEGABYTE);
      long end = master.offset();
      awaitWritten(master, end);
      String id = master.infoField("replication", "master_replid");
      byte[] log = Segments.bytes(master.logDirectory());
      TreeSet<Integer> cuts = segmentBoundaries(master.logDirectory(), log.length);
      for (int i = 0; i < DISCONNECTS; i++) {
        cuts.add(1 + random.nextInt(log.length - 1));
      }
      cuts.add(log.length);

      UnitScanner commands = new UnitScanner();
      int at = 0;
      for (int cut : cuts) {
        try (PartialSync link = PartialSync.request(master.port(), id, at)) {
          assertThat(link.reply()).startsWith("+CONTINUE");
          byte[] sent = link.read(cut - at);
          assertThat(Arrays.equals(sent, 0, sent.length, log, at, cut))
              .as("the bytes from %d to %d, seed %d", at, cut, SEED)
              .isTrue();
          // A replica discards a partial command and resumes after the last complete one.
          at += (int) commands.wholeUnitsEnd(MemorySegment.ofArray(sent));
        }
      }

      assertThat(master.infoNumber("stats", "sync_full")).isZero();
      assertThat(master.infoNumber("stats", "sync_partial_ok")).isEqualTo(cuts.size());
      awaitNoTransfers(master);
      System.out.printf("%d cuts, seed %d: every byte as in the log%n", cuts.size(), SEED);
    }
  }

  @Test
  @Tag("long")
  void aMasterKilledDuringSegmentTransferShouldResumeAfterRestart() throws Exception {
    SplittableRandom random = new SplittableRandom(SEED);
    try (LiveServer master = LiveServer.start(SMALL);
        SlowLink link = SlowLink.to(master.port(), FAST);
        RealRedis replica = Followers.stock(link.port())) {
      for (int round = 1; round <= KILLS; round++) {
        Followers.awaitEqual(master, replica);
        link.failAfter(0);
        Traffic.set(master.port(), "missed", 2000, 1500, 4 * MEGABYTE);
        awaitWritten(master, master.offset());
        link.speed(8 * MEGABYTE);
        long before = link.forwardedBytes();
        link.heal();
        long killAtBytes = before + 100_000 + random.nextInt((int) (3 * MEGABYTE));
        await()
            .atMost(Followers.TIMEOUT)
            .pollInterval(Duration.ofMillis(2))
            .until(() -> link.forwardedBytes() >= killAtBytes);

        master.kill();
        link.closeConnections();
        link.speed(FAST);
        master.restart();

        Followers.awaitEqual(master, replica);
        assertThat(master.infoNumber("stats", "sync_full"))
            .as("round %d, seed %d: %s", round, SEED, master.log())
            .isZero();
        assertThat(master.infoNumber("stats", "sync_partial_ok")).isPositive();
      }
    }
  }

  @Test
  void l3_aSegmentDeletedDuringTransferShouldArriveIntact() throws Exception {
    try (InProcessServer master = InProcessServer.start(SMALL)) {
      Traffic.set(master.port(), "key", 3000, 1500, 3 * MEGABYTE);
      awaitWritten(master, master.offset());
      String id = master.infoField("replication", "master_replid");
      byte[] log = Segments.bytes(master.logDirectory());
      try (PartialSync link = PartialSync.request(master.port(), id, 0)) {
        byte[] head = link.read(1000);

        Files.delete(Segments.of(master.logDirectory()).getFirst());

        int segment = (int) Segments.start(Segments.of(master.logDirectory()).getFirst());
        byte[] rest = link.read(segment - head.length);
        assertThat(Arrays.equals(rest, 0, rest.length, log, head.length, segment)).isTrue();
      }
    }
  }

  @Test
  @Tag("long")
  void truncatingASegmentShouldAbortItsTransferWithoutSpinning() throws Exception {
    // Use a segment larger than the socket buffers, so that its transfer is still running when the
    // test truncates it.
    try (LiveServer master =
        LiveServer.start(
            "--repl-backlog-size",
            "16kb",
            "--aof-segment-size",
            "32mb",
            "--auto-aof-rewrite-percentage",
            "0")) {
      Traffic.set(master.port(), "key", 3000, 1500, 40 * MEGABYTE);
      awaitWritten(master, master.offset());
      String id = master.infoField("replication", "master_replid");
      Path first = Segments.of(master.logDirectory()).getFirst();
      try (PartialSync link = PartialSync.request(master.port(), id, 0)) {
        link.read(1000);

        try (FileChannel file = FileChannel.open(first, StandardOpenOption.WRITE)) {
          file.truncate(8 * MEGABYTE);
        }
        long truncatedNanos = System.nanoTime();
        try {
          link.read((int) (30 * MEGABYTE));
          throw new AssertionError("bytes that are not there were sent");
        } catch (IOException e) {
          assertThat(System.nanoTime() - truncatedNanos).isLessThan(TimeUnit.SECONDS.toNanos(5));
        }
        await()
            .atMost(Duration.ofSeconds(5))
            .until(() -> master.log().contains("the transfer from disk ended"));
        awaitNoTransfers(master);
        long idleFrom = cpuTicks(master);
        Thread.sleep(1000);
        // A sender in a busy loop would use 100 CPU ticks in this second.
        assertThat(cpuTicks(master) - idleFrom).isLessThan(50);
      }
      assertThat(master.client().text("PING")).isEqualTo("PONG");
    }
  }

  /** Returns the offset of each segment boundary, plus the offsets one byte before and after it. */
  private static TreeSet<Integer> segmentBoundaries(Path logDirectory, int end) throws IOException {
    TreeSet<Integer> cuts = new TreeSet<>();
    for (Path segment : Segments.of(logDirectory)) {
      int start = (int) Segments.start(segment);
      for (int cut = Math.max(1, start - 1); cut <= Math.min(end, start + 1); cut++) {
        cuts.add(cut);
      }
    }
    assertThat(cuts.size()).isGreaterThan(9);
    return cuts;
  }

  private static void awaitWritten(Peer master, long offset) {
    await()
        .atMost(Followers.TIMEOUT)
        .until(() -> master.infoNumber("replication", "log_written_offset") >= offset);
  }

  private static void awaitNoTransfers(Peer master) {
    Followers.awaitAttached(master, 0);
  }

  /**
   * Returns the server's CPU time in 10 ms ticks. Excludes the JIT compiler threads, because they
   * keep working for a while after the traffic has stopped.
   */
  private static long cpuTicks(LiveServer server) throws IOException {
    Path all = Path.of("/proc/" + server.processId() + "/task");
    long sum = 0;
    try (DirectoryStream<Path> threads = Files.newDirectoryStream(all)) {
      for (Path thread : threads) {
        String stat = statOf(thread);
        if (!stat.isEmpty() && !stat.contains("(C1 Comp") && !stat.contains("(C2 Comp")) {
          String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
          sum += Long.parseLong(fields[11]) + Long.parseLong(fields[12]);
        }
      }
    }
    return sum;
  }

  private static String statOf(Path thread) throws IOException {
    try {
      return Files.readString(thread.resolve("stat"));
    } catch (IOException e) {
      if (Files.exists(thread)) {
        throw e;
      }
      return ""; // the thread has exited
    }
  }
}
