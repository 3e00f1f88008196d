package dev.millrace.aof.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.integrity.Checksums;
import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that compaction keeps a long-lived ledger small without losing checksum coverage. */
class LedgerAgeTest {
  private static final long BEGAN = 1_700_000_000_000L;
  private static final int YEAR_SECONDS = (int) TimeUnit.DAYS.toSeconds(365);
  private static final int WRITE_BYTES = 40;
  private static final long SEGMENT_BYTES = 64L << 20;
  private static final int RECORDS_MAX = 10_000;

  @TempDir private Path directory = Path.of("");

  /** Generates the ledger records of a server that gets one write per second. */
  private static final class QuietServer {
    private long second;
    private long segment;

    LedgerRecord.Checkpoint next() {
      second++;
      long end = second * WRITE_BYTES;
      return new LedgerRecord.Checkpoint(
          segment, end - WRITE_BYTES, end, end, BEGAN + second * 1000, 0, (int) second);
    }

    boolean isSegmentFull() {
      return second * WRITE_BYTES - segment >= SEGMENT_BYTES;
    }

    List<LedgerRecord> roll() {
      long end = second * WRITE_BYTES;
      long millis = BEGAN + second * 1000;
      LedgerRecord.Sealed sealed = new LedgerRecord.Sealed(segment, end, millis, 7);
      segment = end;
      return List.of(sealed, new LedgerRecord.Rolled(segment, millis));
    }
  }

  @Test
  @Tag("long")
  void shouldStayBoundedOverAYearOfOneWritePerSecond() {
    QuietServer server = new QuietServer();
    LedgerDigest digest = new LedgerDigest();
    int max = 0;
    for (int second = 1; second <= YEAR_SECONDS; second++) {
      digest.add(server.next());
      if (server.isSegmentFull()) {
        server.roll().forEach(digest::add);
      }
      if (second % 100_000 == 0) {
        max = Math.max(max, digest.records().size());
      }
    }
    assertThat(max).isLessThan(RECORDS_MAX);

    // After compaction, the checkpoints must still cover every byte of the AOF. Older checkpoints
    // may be coarser: one that is 200 minutes old may cover up to one minute of writes.
    long now = BEGAN + YEAR_SECONDS * 1000L;
    long end = 0;
    for (LedgerRecord record : digest.records()) {
      if (record instanceof LedgerRecord.Checkpoint point) {
        assertThat(point.from()).isEqualTo(end);
        long firstMillis = BEGAN + (point.from() / WRITE_BYTES + 1) * 1000;
        assertThat(point.millis() - firstMillis).isLessThanOrEqualTo((now - firstMillis) / 200);
        end = point.offset();
      }
    }
    assertThat(end).isEqualTo((long) YEAR_SECONDS * WRITE_BYTES);
  }

  @Test
  void ledgerFilesShouldBeCompactedWhileTheServerRuns() throws IOException {
    FileSegmentStore store = new FileSegmentStore(directory);
    QuietServer server = new QuietServer();
    long max = 0;
    try (Ledger ledger = ChronicleLedger.in(Environment.SYSTEM, store).open(false)) {
      for (int i = 1; i <= 120_000; i++) {
        ledger.append(server.next());
        if (i % 5_000 == 0) {
          ledger.sync();
          max = Math.max(max, bytesOnDisk());
        }
      }
    }
    assertThat(max).isLessThan(8L << 20);
    assertThat(new LedgerFiles(directory).generations()).hasSize(1);
    try (Ledger ledger = ChronicleLedger.in(Environment.SYSTEM, store).open(false)) {
      assertThat(ledger.records()).hasSizeLessThan(RECORDS_MAX);
    }
  }

  private long bytesOnDisk() throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      long bytes = 0;
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        bytes += Files.size(file);
      }
      return bytes;
    }
  }

  @Test
  void shouldCombineChecksumsWhenMergingCheckpoints() {
    SplittableRandom random = new SplittableRandom(5);
    byte[] bytes = new byte[300_000];
    random.nextBytes(bytes);
    LedgerDigest digest = new LedgerDigest();
    int at = 0;
    for (long second = 0; at < bytes.length; second++) {
      int end = Math.min(bytes.length, at + random.nextInt(1, 50));
      digest.add(
          new LedgerRecord.Checkpoint(
              0, at, end, end, BEGAN + second * 1000, 0, crc(bytes, at, end)));
      at = end;
    }
    List<LedgerRecord> kept = new ArrayList<>(digest.records());
    assertThat(kept).hasSizeLessThan(bytes.length / 25 - 1000);
    for (LedgerRecord record : kept) {
      LedgerRecord.Checkpoint point = (LedgerRecord.Checkpoint) record;
      assertThat(point.crc32c()).isEqualTo(crc(bytes, (int) point.from(), (int) point.offset()));
    }
    byte[] text = "123456789".getBytes(StandardCharsets.US_ASCII);
    assertThat(Checksums.combine(crc(text, 0, 4), crc(text, 4, 9), 5)).isEqualTo(0xE3069283);
  }

  private static int crc(byte[] bytes, int from, int to) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, from, to - from);
    return (int) crc.getValue();
  }
}
