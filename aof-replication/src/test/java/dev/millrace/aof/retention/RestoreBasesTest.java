package dev.millrace.aof.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.LogFixture;
import dev.millrace.aof.MemoryLedger;
import dev.millrace.aof.MemoryStore;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.TestStream;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.ledger.LedgerState;
import dev.millrace.aof.ledger.RetentionLimit;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how far back an AOF can be restored after many rewrites. */
class RestoreBasesTest {
  private static final int SEGMENT_BYTES = 1000;
  private static final int RETENTION_BYTES = 64 * SEGMENT_BYTES;
  private static final LogOptions OPTIONS =
      LogOptions.DEFAULTS.withBasesKept(2).withRetention(RETENTION_BYTES, Long.MAX_VALUE);

  private final LogFixture fixture =
      new LogFixture(new MemoryStore(), new MemoryLedger(List.of()), OPTIONS);
  private final SegmentedLog log = fixture.log;

  RestoreBasesTest() throws IOException {}

  private void rewrite(int times, int baseBytes) throws IOException {
    for (int i = 0; i < times; i++) {
      fixture.write(TestStream.command("SET", "k", "v".repeat(SEGMENT_BYTES - 28)));
      fixture.writer.roll(0);
      BaseDraft draft = log.drafts().newBase(log.writtenOffset(), 0);
      draft.write(ByteBuffer.allocate(baseBytes));
      draft.adopt();
    }
  }

  private SegmentedLog restarted(MemoryLedger ledger) throws IOException {
    return LogFixture.open(fixture.store.copy(), ledger, OPTIONS);
  }

  private @Nullable RetentionLimit recordedLimit() {
    return LedgerState.of(fixture.ledger.all()).limitAt(log.oldestRestorableOffset());
  }

  @Test
  void aMigratedBaseShouldSurviveAPeakAndARestart() throws IOException {
    RetentionTest.adoptBase(fixture, 0);
    rewrite(50, 100);

    SegmentedLog again = restarted(fixture.ledger.reopened());
    assertThat(again.oldestRestorableOffset()).isZero();
    assertThat(again.startsEmpty()).isFalse();
  }

  @Test
  void aStartShouldMissAMigratedBaseEvenWithoutTheManifest() throws IOException {
    RetentionTest.adoptBase(fixture, 0);
    fixture.write(TestStream.command("SET", "k", "v"));
    fixture.store.delete(new BaseName(0).fileName());
    fixture.store.delete(Manifest.fileName(OPTIONS.name()));

    assertThatThrownBy(() -> restarted(fixture.ledger.reopened()))
        .hasMessageContaining("the base is missing");
  }

  @Test
  void onlyTheLedgerShouldEstablishAnEmptyStartOnceThereIsABase() throws IOException {
    rewrite(3, 100);

    assertThat(restarted(fixture.ledger.reopened()).oldestRestorableOffset()).isZero();
    assertThat(restarted(new MemoryLedger(List.of())).oldestRestorableOffset())
        .isEqualTo(SEGMENT_BYTES);
  }

  @Test
  void theEmptyStartShouldSurviveAPowerCutAtAnyStepOfTheFirstRewrite() throws IOException {
    SplittableRandom random = new SplittableRandom(1);
    List<Long> restorableFrom = new ArrayList<>();
    fixture.store.observer =
        _ -> {
          for (int i = 0; i < 8; i++) {
            SegmentedLog again =
                LogFixture.open(
                    fixture.store.afterPowerCut(random),
                    fixture.ledger.afterPowerCut(random),
                    OPTIONS);
            restorableFrom.add(again.oldestRestorableOffset());
          }
        };

    rewrite(1, 100);

    assertThat(restorableFrom).containsOnly(0L);
  }

  @Test
  void l7_aFewBasesShouldKeepMostOfTheSegmentsRestorable() throws IOException {
    for (int i = 0; i < 300; i++) {
      rewrite(1, 100);
      assertThat(log.bases()).hasSizeLessThanOrEqualTo(10);
      assertThat(log.oldestRestorableOffset() - log.held().start())
          .isBetween(0L, RETENTION_BYTES / 4L + SEGMENT_BYTES);
    }
    assertThat(recordedLimit()).isEqualTo(RetentionLimit.SIZE);
  }

  @ParameterizedTest
  @ValueSource(ints = {1000, 3000, 20_000})
  void theseBasesShouldNeitherDisplaceSegmentsNorExceedTheSizeByMoreThanATenth(int baseBytes)
      throws IOException {
    for (int i = 0; i < 150; i++) {
      rewrite(1, baseBytes);
      long heldBytes = log.held().lengthBytes();
      assertThat(heldBytes).isEqualTo(Math.min(log.writtenOffset(), RETENTION_BYTES - baseBytes));
      assertThat(heldBytes + (log.bases().size() - 1L) * baseBytes)
          .isLessThanOrEqualTo(RETENTION_BYTES * 11L / 10);
    }
  }

  private static boolean needsBaseAtZero(long nextMega, long writtenMega, LogOptions options) {
    List<BaseInfo> bases =
        List.of(
            new BaseInfo(nextMega << 20, Path.of("next"), 100),
            new BaseInfo(0, Path.of("old"), 100));
    Segment[] segments = {new Segment(new SegmentName(0))};
    return RestoreBases.needsOldest(segments, bases, false, writtenMega << 20, options);
  }

  @Test
  void l7_theAutomaticSizeShouldStretchOnlyUntilAPostponedBaseIsOldEnough() {
    LogOptions auto = OPTIONS.withRetention(LogOptions.AUTO_RETENTION, Long.MAX_VALUE);

    assertThat(needsBaseAtZero(1000, 1890, auto)).isTrue();
    assertThat(needsBaseAtZero(1000, 1900, auto)).isFalse();
    assertThat(needsBaseAtZero(1400, 1500, auto)).isTrue();
    assertThat(needsBaseAtZero(5000, 5001, auto)).isFalse();
    assertThat(needsBaseAtZero(1000, 1890, OPTIONS)).isFalse();
  }

  @Test
  void theEmptyStartShouldStayRestorableUntilAPostponedFirstBaseIsOldEnough() {
    LogOptions auto = OPTIONS.withRetention(LogOptions.AUTO_RETENTION, Long.MAX_VALUE);
    List<BaseInfo> first = List.of(new BaseInfo(1000L << 20, Path.of("first"), 100));
    Segment[] segments = {new Segment(new SegmentName(0))};

    assertThat(RestoreBases.needsOldest(segments, first, true, 1890L << 20, auto)).isTrue();
    assertThat(RestoreBases.needsOldest(segments, first, true, 1900L << 20, auto)).isFalse();
    assertThat(RestoreBases.needsOldest(segments, first, false, 1890L << 20, auto)).isFalse();
  }

  @Test
  void theseBasesShouldGoBeforeAnySegmentAtTheFreeSpaceLimit() throws IOException {
    RetentionTest.adoptBase(fixture, 0);
    rewrite(5, 2000);
    long spareBytes = 10 + 3 * 2000;
    fixture.store.setCapacity(fixture.store.used() - spareBytes + 5 * SEGMENT_BYTES + 2000);

    log.retention().retire();

    assertThat(log.bases()).hasSize(2);
    assertThat(log.held().start()).isZero();
    assertThat(recordedLimit()).isEqualTo(RetentionLimit.VOLUME);
  }

  @Test
  void aVolumeWithoutInodesShouldCountAsFull() throws IOException {
    rewrite(5, 10);
    log.retention().retire();
    assertThat(log.held().start()).isZero();

    fixture.store.setFilesMax(Long.MAX_VALUE - fixture.store.freeInodes());
    log.retention().retire();

    assertThat(fixture.store.freeInodes()).isPositive();
    assertThat(recordedLimit()).isEqualTo(RetentionLimit.VOLUME);
  }

  @Test
  void aBaseAtOffsetZeroShouldOutweighALedgerThatRecordsAnEmptyStart() throws IOException {
    rewrite(1, 100);
    fixture.store.put(new BaseName(0).fileName(), new byte[10]);

    assertThat(restarted(fixture.ledger.reopened()).startsEmpty()).isFalse();
  }

  @Test
  void withoutHistoryTheRestorablePeriodShouldBeginAtTheOnlyBase() throws IOException {
    log.configure(OPTIONS.withRetention(0, 0));
    rewrite(3, 100);

    assertThat(log.oldestRestorableOffset()).isEqualTo(3 * SEGMENT_BYTES);
  }

  @Test
  void basesThatJustFitShouldBeSpreadOverTheSegments() {
    List<BaseInfo> spare =
        LongStream.range(0, 10)
            .mapToObj(i -> new BaseInfo(i * 1000, Path.of("base"), 100))
            .toList();
    Segment[] segments = {new Segment(new SegmentName(0))};

    List<BaseInfo> surplus = RestoreBases.surplus(spare, segments, 10_000, 300);

    assertThat(spare)
        .filteredOn(base -> !surplus.contains(base))
        .map(BaseInfo::offset)
        .containsExactly(0L, 4000L, 8000L);
  }

  @Test
  void aRewriteShouldWaitForAtMostAnEighthOfAnExplicitLimit() {
    LogOptions auto = OPTIONS.withRetention(LogOptions.AUTO_RETENTION, Long.MAX_VALUE);
    LogOptions eightySeconds = OPTIONS.withRetention(LogOptions.AUTO_RETENTION, 80_000);

    assertThat(RestoreBases.intervalBytesMax(List.of(), auto, 500)).isEqualTo(1 << 30);
    assertThat(RestoreBases.intervalBytesMax(List.of(), OPTIONS, 500))
        .isEqualTo(RETENTION_BYTES / 8);
    assertThat(RestoreBases.intervalBytesMax(List.of(), eightySeconds, 500)).isEqualTo(10 * 500);
  }
}
