package dev.millrace.aof;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.check.LogInspector;
import dev.millrace.aof.check.LogTruncation;
import dev.millrace.aof.check.Scrub;
import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.core.SegmentInfo;
import dev.millrace.aof.directory.CompressedIndex;
import dev.millrace.aof.directory.StoredFrames;
import dev.millrace.aof.directory.TemporaryNames;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.integrity.LogDamagedException;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.read.SegmentPiece;
import dev.millrace.aof.read.SegmentSource;
import dev.millrace.aof.retention.Claim;
import dev.millrace.aof.start.LogCut;
import dev.millrace.aof.zstd.SeekTable;
import dev.millrace.backlog.Check;
import dev.millrace.backlog.DivergencePoint;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class SegmentCompressionTest {
  private static final int FRAME = SeekTable.FRAME_BYTES;
  private static final int SMALL = 3000;
  private static final int LARGE = 2 * FRAME + 5000;
  private static final LogOptions OPTIONS = LogFixture.OPTIONS.withBasesKept(2);
  private static final SegmentName FIRST = new SegmentName(0);

  private final TestStream stream = new TestStream(5);
  private final MemoryStore store = new MemoryStore();
  private final MemoryLedger ledger = new MemoryLedger(List.of());
  private final LogFixture fixture;
  private final SegmentedLog log;

  SegmentCompressionTest() throws IOException {
    fixture = new LogFixture(store, ledger, OPTIONS);
    log = fixture.log;
  }

  @Test
  void onlySegmentsBeforeTheNewestSnapshotAreCompressed() throws IOException {
    segment(SMALL);
    assertThat(log.compression().hasWork()).isFalse();
    base();
    segment(SMALL);
    compressAll();

    assertThat(log.segments()).map(SegmentInfo::isCompressed).containsExactly(true, false, false);
    assertThat(store.files()).contains(FIRST.compressedFileName()).doesNotContain(FIRST.fileName());
    assertThat(log.segments().getFirst().storedBytes())
        .isEqualTo(store.get(FIRST.compressedFileName()).length);
    assertThat(store.openFiles()).isEqualTo(1);
  }

  @Test
  void l1_plainAndCompressedSegmentsAreReadableFromAnyOffset() throws IOException {
    compressedHistory(LARGE);
    for (SegmentedLog each : List.of(log, reopen(store.copy()))) {
      for (long from : new long[] {0, 1, FRAME - 1, FRAME, LARGE, stream.end() - 1}) {
        assertThat(read(each, from)).isEqualTo(stream.bytes(from, stream.end()));
      }
      assertThat(each.lastBoundary(new RespScanner(), FRAME + 7))
          .isEqualTo(stream.boundaryBefore(FRAME + 7));
    }
  }

  @Test
  void compressedSegmentsAreReadableByTheZstdCli(@TempDir Path directory) throws Exception {
    compressedHistory(LARGE);
    long end = log.segments().getFirst().range().end();
    try (SegmentSource source = source(log, 100)) {
      assertThat(source.nextFrames(1 << 20, end)).isNull();
      source.advance(Check.present(source.next(1 << 20), "a piece").bytes());
      assertThat(source.offset()).isEqualTo(FRAME);
      assertThat(source.nextFrames(1 << 20, 2 * FRAME - 1)).isNull();
      assertThat(Check.present(source.nextFrames(1, end), "a frame").plainBytes()).isEqualTo(FRAME);

      StoredFrames frames = Check.present(source.nextFrames(1 << 20, stream.end()), "frames");
      ByteBuffer stored = ByteBuffer.allocate((int) frames.storedBytes());
      frames.file().readFully(stored, frames.filePosition());
      assertThat(frames.plainBytes()).isEqualTo(end - FRAME);
      assertThat(unzstd(directory, stored.array())).isEqualTo(stream.bytes(FRAME, end));
    }
    assertThat(unzstd(directory, store.get(FIRST.compressedFileName())))
        .isEqualTo(stream.bytes(0, end));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "create temp-compressing.zst",
        "write temp-compressing.zst",
        "sync temp-compressing.zst",
        "rename temp-compressing.zst",
        "sync directory",
        "delete stream-00000000000000000000.aof"
      })
  void aCrashOrAnErrorAtAnyStepLosesNothing(String step) throws IOException {
    segment(SMALL);
    base();
    List<MemoryStore> crashed = new ArrayList<>();
    SplittableRandom random = new SplittableRandom(1);
    store.observer =
        operation -> {
          if (operation.startsWith(step) && crashed.isEmpty()) {
            crashed.add(store.copy());
            for (int i = 0; i < 10; i++) {
              crashed.add(store.afterPowerCut(random));
            }
            throw new IOException("Input/output error");
          }
        };
    assertThatThrownBy(this::compressAll).hasMessageContaining("Input/output error");

    assertThat(read(log, 0)).isEqualTo(stream.bytes());
    assertThat(store.files()).doesNotContain(TemporaryNames.COMPRESSING);
    for (MemoryStore disk : crashed) {
      assertThat(read(reopen(disk), 0)).isEqualTo(stream.bytes());
      assertThat(disk.files())
          .doesNotContain(TemporaryNames.COMPRESSING)
          .filteredOn(name -> name.startsWith(FIRST.fileName()))
          .hasSize(1);
    }
  }

  @Test
  void anIncompressibleSegmentIsNotRetried() throws IOException {
    byte[] value = new byte[20_000];
    new SplittableRandom(1).nextBytes(value);
    fixture.write(stream.add(TestStream.command("SET", "k", new String(value, ISO_8859_1))));
    fixture.writer.roll(0);
    base();
    List<String> operations = new ArrayList<>();
    store.observer = operations::add;

    assertThat(log.compression().compressNext(bytes -> true)).isTrue();

    assertThat(log.compression().hasWork()).isFalse();
    assertThat(operations).isEmpty();
  }

  @Test
  void compressionUsesAtMostHalfOfTheFreeSpace() throws IOException {
    segment(LARGE);
    base();
    long used = store.used();
    store.setCapacity(used + 40_000);
    store.observer = operation -> assertThat(store.usableBytes()).isGreaterThanOrEqualTo(20_000);
    assertThat(log.compression().compressNext(bytes -> true)).isFalse();
    assertThat(store.used()).isEqualTo(used);

    store.setCapacity(used + LARGE / 2);
    compressAll();
    assertThat(store.used()).isLessThan(used / 4);
  }

  @Test
  void l3_aPlainSegmentIsNotReplacedWhileItIsBeingRead() throws IOException {
    segment(SMALL);
    base();
    try (SegmentSource source = source(log, 0)) {
      store.observer =
          operation -> {
            if (operation.equals("sync directory")) {
              source.next(1);
            }
          };
      assertThat(log.compression().compressNext(bytes -> true)).isFalse();
      assertThat(log.compression().hasWork()).isFalse();
      assertThat(store.files()).contains(FIRST.fileName()).noneMatch(name -> name.endsWith("zst"));
    }
    store.observer = operation -> {};
    try (Pin _ = log.pin(0)) {
      compressAll();
    }
    assertThat(log.segments().getFirst().isCompressed()).isTrue();
  }

  /** Readers do not take the AOF's lock, so one can arrive after the job's last check. */
  @Test
  void l3_aReaderThatArrivesJustBeforeTheExchangeKeepsThePlainSegment() throws IOException {
    segment(SMALL);
    Segment plain = log.catalog().requireSegmentAt(0);
    Catalog catalog = log.catalog();

    catalog.edit(edit -> {
      assertThat(catalog.addReader(0)).isSameAs(plain);
      assertThat(edit.compress(plain, plain.compressed(100))).isFalse();
    });

    assertThat(catalog.segments()).startsWith(plain);
  }

  @Test
  void retentionCanDeleteASegmentDuringCompression() throws IOException {
    segment(SMALL);
    base();
    log.configure(OPTIONS.withRetention(0, Long.MAX_VALUE));
    store.observer =
        operation -> {
          if (operation.equals("sync directory")) {
            log.retention().retire();
          }
        };

    assertThat(log.compression().compressNext(bytes -> true)).isFalse();

    assertThat(store.files()).noneMatch(name -> name.startsWith(FIRST.fileName()));
    assertThat(log.checks().badFiles()).isZero();
  }

  @Test
  void retentionCountsTheCompressedSize() throws IOException {
    long limit = 100_000;
    log.configure(OPTIONS.withBasesKept(1).withRetention(limit, Long.MAX_VALUE));
    for (int i = 0; i < 100; i++) {
      segment(10_000);
      base();
      compressAll();
    }
    long stored = log.segments().stream().mapToLong(SegmentInfo::storedBytes).sum();
    long oldest = log.held().start();

    assertThat(stored).isBetween(limit - 15_000, limit);
    assertThat(oldest).isPositive().isLessThan(stream.end() - 4 * limit);
    assertThat(Check.present(log.retention().headroom(oldest, stream.end()), "headroom").bytes())
        .isEqualTo(limit - stored);
    Claim absent = new Claim(oldest, oldest);
    assertThat(Check.present(log.retention().headroom(absent, stream.end()), "headroom").bytes())
        .isEqualTo(limit - stored);
  }

  @Test
  void l8_aCorruptPlainSegmentIsReportedAndNotCompressed() throws IOException {
    segment(SMALL);
    base();
    store.decay(FIRST.fileName(), 100);

    assertThat(log.compression().compressNext(bytes -> true)).isFalse();

    assertThat(log.checks().badFiles()).isOne();
    assertThat(store.files()).noneMatch(name -> name.endsWith("zst"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"decoded", "stored", "scrubbed", "after a start"})
  void l8_aCorruptFrameIsReportedAndNeverSent(String how) throws IOException {
    compressedHistory(LARGE);
    int second = (int) CompressedIndex.read(store, FIRST).table().position(1);
    store.decay(FIRST.compressedFileName(), second + 500);
    SegmentedLog reading = how.equals("after a start") ? reopen(store.copy()) : log;
    try (SegmentSource source = source(reading, FRAME)) {
      if (how.equals("scrubbed")) {
        fixture.millis += 7 * 3600_000;
        new Scrub(log.checks()).step(Long.MAX_VALUE);
        assertThat(log.checks().badFiles()).isOne();
      }
      assertThatThrownBy(
              () -> {
                var _ = how.equals("stored") ? source.nextFrames(1, stream.end()) : source.next(1);
              })
          .hasMessageContainingAll(FIRST.compressedFileName(), "zstd frame 1 at byte " + second);
    }
    assertThat(reading.held().start()).isEqualTo(log.segments().get(1).range().start());
    assertThat(inspector().verify())
        .singleElement()
        .asString()
        .contains(FIRST.compressedFileName(), "zstd frame 1");
  }

  @Test
  void laterSegmentsAreKeptWhenACompressedSegmentIsTruncated() throws IOException {
    compressedHistory(SMALL);
    SegmentInfo second = log.segments().get(1);
    String name = second.name().compressedFileName();
    store.put(name, Arrays.copyOf(store.get(name), 200));

    assertThat(inspector().verify()).singleElement().asString().contains(name, "seek table");
    log.checks().checkFrom(0);
    assertThat(log.held().start()).isEqualTo(second.range().end());
    MemoryStore disk = store.copy();
    SegmentedLog started = reopen(disk);
    assertThat(started.recovery().report())
        .anyMatch(line -> line.contains(name + ", which is corrupt"));
    assertThat(started.held().start()).isEqualTo(second.range().end());
    assertThat(disk.files()).noneMatch(file -> file.endsWith("zst"));
  }

  @Test
  void recoveryDiscardsAPartlyDecompressedCopy() throws IOException {
    compressedHistory(SMALL);
    MemoryStore disk = store.copy();
    disk.put(FIRST.fileName(), Arrays.copyOf(stream.bytes(), 200));

    assertThat(read(reopen(disk), 0)).isEqualTo(stream.bytes());
    assertThat(disk.files()).doesNotContain(FIRST.fileName());
  }

  @Test
  void l5_startupDeletesCompressedSegmentsFromBeforeAFullSync() throws IOException {
    compressedHistory(SMALL);
    // Older releases leave stale compressed segments behind after a full sync. Simulate stale
    // segments that end exactly where the new AOF starts, and so look like part of it.
    ledger.append(new LedgerRecord.Restarted(log.bases().getFirst().offset(), 0));
    ledger.sync();
    MemoryStore disk = store.copy();

    assertThat(reopen(disk).held().start()).isEqualTo(log.bases().getFirst().offset());
    assertThat(disk.files()).noneMatch(file -> file.endsWith("zst"));
  }

  @Test
  void compressedSegmentsStayReadableAfterALostLedgerIsRebuilt() throws IOException {
    compressedHistory(SMALL);
    MemoryStore disk = store.copy();
    MemoryLedger rebuilt = new MemoryLedger(List.of());
    LogFixture.open(disk, rebuilt, OPTIONS);
    rebuilt.sync();

    assertThat(read(LogFixture.open(disk, rebuilt.reopened(), OPTIONS), 0))
        .isEqualTo(stream.bytes());
  }

  @Test
  void recoveryFromAnOlderSnapshotKeepsCompressedSegmentsEvenWithoutTheLedger() throws IOException {
    compressedHistory(SMALL);

    SegmentedLog started =
        LogFixture.open(withoutNewestBase(), new MemoryLedger(List.of()), OPTIONS);

    assertThat(read(started, 0)).isEqualTo(stream.bytes());
  }

  @Test
  void recoveryFromAnOlderSnapshotDecompressesLaterSegments() throws IOException {
    compressedHistory(SMALL);
    MemoryStore disk = withoutNewestBase();

    SegmentedLog started = reopen(disk);

    assertThat(started.recovery().replayFrom()).isEqualTo(log.bases().getLast().offset());
    assertThat(started.segments())
        .map(SegmentInfo::isCompressed)
        .containsExactly(true, false, false);
    assertThat(read(started, 0)).isEqualTo(stream.bytes());
  }

  @Test
  void aCorruptSegmentBlocksRecoveryFromAnOlderSnapshot() throws IOException {
    compressedHistory(SMALL);
    SegmentName second = log.segments().get(1).name();
    store.decay(second.compressedFileName(), 100);
    MemoryStore disk = withoutNewestBase();
    assertThatThrownBy(() -> reopen(disk))
        .isInstanceOf(LogDamagedException.class)
        .hasMessageContainingAll(second.compressedFileName(), "zstd frame 0", "aof truncate");

    assertThat(truncatedAt(disk, second.startOffset()))
        .isEqualTo(stream.bytes(0, second.startOffset()));
  }

  @Test
  void truncationWorksInsideACompressedSegment() throws IOException {
    compressedHistory(SMALL);
    long offset = log.segments().get(1).range().start() + 1000;

    assertThat(truncatedAt(withoutNewestBase(), offset))
        .isEqualTo(stream.bytes(0, stream.boundaryBefore(offset)));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1000})
  void aRollbackIntoACompressedSegmentIsCrashSafe(int afterBase) throws IOException {
    compressedHistory(SMALL);
    long end = stream.boundaryBefore(log.bases().getLast().offset() + afterBase);
    fixture.writer.finish(0);
    log.catalog().endAppending();
    SplittableRandom random = new SplittableRandom(3);
    store.observer =
        operation -> {
          for (int i = 0; i < 4; i++) {
            MemoryStore disk = store.afterPowerCut(random);
            assertThat(read(LogFixture.open(disk, ledger.afterPowerCut(random), OPTIONS), 0))
                .as(operation)
                .isIn(stream.bytes(), stream.bytes(0, end));
          }
        };

    try (LogCut cut = log.prepareCut(new DivergencePoint(log.history().id(), end))) {
      assertThat(log.compression().hasWork()).isFalse();
      cut.rollBack();
    }

    assertThat(read(log, 0)).isEqualTo(stream.bytes(0, end));
    assertThat(inspector().verify()).isEmpty();
    assertThat(store.files())
        .filteredOn(name -> name.endsWith("zst"))
        .containsExactly(FIRST.compressedFileName());
  }

  @Test
  void aRollbackFailsCleanlyIfTheDiskIsTooFullToDecompressSegments() throws IOException {
    compressedHistory(LARGE);
    store.setCapacity(store.used() + (1 << 20) + LARGE / 2);
    DivergencePoint fork = new DivergencePoint(log.history().id(), log.bases().getLast().offset());

    assertThatThrownBy(() -> log.prepareCut(fork))
        .hasMessageStartingWith("not enough disk space to expand");

    assertThat(log.segments()).map(SegmentInfo::isCompressed).containsExactly(true, true, false);
  }

  /**
   * Builds this AOF: compressed segment, base snapshot, compressed segment, base snapshot, open
   * segment.
   */
  private void compressedHistory(int segmentBytes) throws IOException {
    for (int i = 0; i < 2; i++) {
      segment(segmentBytes);
      base();
    }
    fixture.write(stream.add(TestStream.select(0)));
    fixture.writer.sync();
    compressAll();
  }

  private void segment(int bytes) throws IOException {
    ByteArrayOutputStream units = new ByteArrayOutputStream();
    while (units.size() < bytes) {
      units.writeBytes(stream.next());
    }
    fixture.write(units.toByteArray());
    fixture.writer.roll(0);
  }

  private void base() throws IOException {
    BaseDraft draft = log.drafts().newBase(stream.end(), 0);
    draft.write(ByteBuffer.wrap(new byte[100]));
    draft.adopt();
  }

  private void compressAll() throws IOException {
    while (log.compression().hasWork()) {
      assertThat(log.compression().compressNext(bytes -> true)).isTrue();
    }
  }

  private MemoryStore withoutNewestBase() throws IOException {
    MemoryStore disk = store.copy();
    disk.delete(Manifest.fileName(OPTIONS.name()));
    disk.delete(new BaseName(log.bases().getFirst().offset()).fileName());
    return disk;
  }

  private byte[] truncatedAt(MemoryStore disk, long offset) throws IOException {
    MemoryLedger reopenedLedger = ledger.reopened();
    LogTruncation.truncate(
        OPTIONS, disk, reopenedLedger.source(), new RespScanner(), () -> 0, offset);
    return read(LogFixture.open(disk, reopenedLedger.reopened(), OPTIONS), 0);
  }

  private SegmentedLog reopen(MemoryStore disk) throws IOException {
    return LogFixture.open(disk, ledger.reopened(), OPTIONS);
  }

  private LogInspector inspector() throws IOException {
    return new LogInspector(store, OPTIONS, new RespScanner(), ledger.reopened().records());
  }

  private static SegmentSource source(SegmentedLog log, long offset) {
    return Check.present(log.openForReplica(offset), "offset " + offset);
  }

  private static byte[] read(SegmentedLog log, long from) throws IOException {
    ByteBuffer all = ByteBuffer.allocate((int) (log.writtenOffset() - from));
    try (SegmentSource source = source(log, from)) {
      for (SegmentPiece piece = source.next(100_000); piece != null; piece = source.next(100_000)) {
        all.limit(all.position() + (int) piece.bytes());
        assertThat(piece.file().readFully(all, piece.filePosition())).isTrue();
        source.advance(piece.bytes());
      }
    }
    return all.array();
  }

  private static byte[] unzstd(Path directory, byte[] stored) throws Exception {
    Path file = Files.write(directory.resolve("x.zst"), stored);
    Process zstd = new ProcessBuilder("zstd", "-d", "-c", file.toString()).start();
    byte[] plain = zstd.getInputStream().readAllBytes();
    assertThat(zstd.waitFor()).isZero();
    return plain;
  }
}
