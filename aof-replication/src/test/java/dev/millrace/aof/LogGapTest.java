package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.append.DirectWriter;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.check.LogInspector;
import dev.millrace.aof.check.LogTruncation;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.core.SpaceReservation;
import dev.millrace.aof.directory.LogFiles;
import dev.millrace.aof.fetch.SegmentImport;
import dev.millrace.aof.files.DiskFullException;
import dev.millrace.aof.files.DiskStep;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.GapName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.aof.start.LogCut;
import dev.millrace.backlog.DivergencePoint;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationHistory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Opens and closes gaps in a replica's AOF, with a fault at each operation of its disk. */
class LogGapTest {
  private static final int SEGMENT_BYTES = 1500;
  private static final int BASE_BYTES = 100;
  private static final int POWER_CUTS = 6;
  private static final LogOptions OPTIONS = LogFixture.OPTIONS.withBasesKept(2);
  private static final String MANIFEST = Manifest.fileName(OPTIONS.name());

  /** What the replica's AOF holds when it leaves. */
  enum Former {
    NOTHING,
    ONLY_A_BASE,
    SEGMENTS_WITHOUT_A_BASE,
    SEGMENTS_AND_BASES,
    COMPRESSED_SEGMENTS,
    A_GAP_AND_ITS_BASE,
    A_HALF_CLOSED_GAP
  }

  private interface Check {
    void of(MemoryStore disk, SegmentedLog found) throws IOException;
  }

  private final SplittableRandom random = new SplittableRandom(Long.getLong("millrace.seed", 1));
  private final TestStream stream = new TestStream(random.nextLong());
  private final LogFixture master = LogFixture.fresh();
  private final LogFixture replica =
      new LogFixture(new MemoryStore(), new MemoryLedger(List.of()), OPTIONS);
  private final MemoryStore store = replica.store;
  private final SegmentedLog log = replica.log;
  private final ReplicationHistory history = log.history();
  private DirectWriter writer = replica.writer;

  LogGapTest() throws IOException {}

  private void writeOnMaster(long bytes) throws IOException {
    for (long end = stream.end() + bytes; stream.end() < end; ) {
      master.write(stream.next());
      if (stream.end() - master.log.openSegmentStart() >= SEGMENT_BYTES) {
        master.writer.roll(0);
      }
    }
  }

  /** The replica's segment ends within one of the master. */
  private void replicateASegment() throws IOException {
    writeOnMaster(SEGMENT_BYTES * 2 / 3);
    writer.write(ByteBuffer.wrap(stream.bytes(log.writtenOffset(), stream.end())));
    writer.roll(0);
  }

  private static BaseDraft filled(BaseDraft draft) throws IOException {
    draft.write(ByteBuffer.wrap(new byte[BASE_BYTES]));
    return draft;
  }

  private void rewrite() throws IOException {
    filled(log.drafts().newBase(log.writtenOffset(), 0)).adopt();
  }

  private void stopWriter() throws IOException {
    writer.finish(0);
    log.catalog().endAppending();
  }

  private BaseDraft missAndReceiveBase() throws IOException {
    writeOnMaster(2 * SEGMENT_BYTES);
    BaseDraft draft = filled(log.drafts().newRestartBase(stream.end()));
    stopWriter();
    return draft;
  }

  private OffsetRange openGap() throws IOException {
    log.continueAt(missAndReceiveBase(), history);
    writer = new DirectWriter(log);
    return log.gaps().getLast();
  }

  private void prepare(Former former) throws IOException {
    switch (former) {
      case NOTHING -> {}
      case ONLY_A_BASE -> {
        log.restart(missAndReceiveBase(), history);
        writer = new DirectWriter(log);
      }
      case SEGMENTS_WITHOUT_A_BASE -> {
        replicateASegment();
        replicateASegment();
      }
      case SEGMENTS_AND_BASES -> {
        prepare(Former.ONLY_A_BASE);
        replicateASegment();
        replicateASegment();
        rewrite();
        replicateASegment();
      }
      case COMPRESSED_SEGMENTS -> {
        prepare(Former.SEGMENTS_AND_BASES);
        while (log.compression().hasWork()) {
          assertThat(log.compression().compressNext(_ -> true)).isTrue();
        }
        assertThat(log.segments().getFirst().isCompressed()).isTrue();
        store.syncDirectory();
      }
      case A_GAP_AND_ITS_BASE -> {
        prepare(Former.SEGMENTS_WITHOUT_A_BASE);
        openGap();
      }
      case A_HALF_CLOSED_GAP -> {
        prepare(Former.A_GAP_AND_ITS_BASE);
        replicateASegment();
        fetchOne(log);
      }
    }
  }

  private void fetchOne(SegmentedLog target) throws IOException {
    try (SegmentImport fetch = target.newImport(() -> {})) {
      SegmentImportTest.fetchOne(master.log, fetch, 0);
    }
  }

  private void assertJoinsTheMastersStream(SegmentedLog target) throws IOException {
    long oldest = target.oldestOffset();
    while (!target.gaps().isEmpty()) {
      fetchOne(target);
    }
    assertThat(target.held().start()).isEqualTo(oldest);
    target.checks().requireIntactFrom(oldest);
    assertThat(LogFixture.replayed(target, oldest))
        .isEqualTo(stream.bytes(oldest, target.writtenOffset()));
  }

  private SegmentedLog restarted() throws IOException {
    return LogFixture.open(store.copy(), replica.ledger.reopened(), OPTIONS);
  }

  private static LogInspector inspectorOf(MemoryStore disk, MemoryLedger ledger) {
    return new LogInspector(disk, OPTIONS, new RespScanner(), ledger.all());
  }

  private static List<LogInspector.Finding> corruptionIn(MemoryStore disk, MemoryLedger ledger)
      throws IOException {
    return inspectorOf(disk, ledger).verify().stream().filter(finding -> !finding.torn()).toList();
  }

  private void checkRecovery(MemoryStore disk, MemoryLedger ledger, Check check)
      throws IOException {
    SegmentedLog found = LogFixture.open(disk, ledger, OPTIONS);
    long end = found.writtenOffset();
    assertThat(end == 0 || found.history().covers(history.id(), end)).as("the ID is kept").isTrue();
    check.of(disk, found);
    assertThat(corruptionIn(disk, ledger)).isEmpty();
    assertThat(inspectorOf(disk, ledger).layout().gaps()).isEqualTo(found.gaps());
    assertJoinsTheMastersStream(found);
    assertThat(LogFiles.list(disk).gaps()).isEmpty();
  }

  /** Recovers from a crash of the process now, and from several power cuts. */
  private void crash(Check check) throws IOException {
    if (!inspectorOf(store, replica.ledger).isBeingReplaced()) {
      assertThat(corruptionIn(store.copy(), replica.ledger)).isEmpty();
    }
    checkRecovery(store.copy(), replica.ledger.reopened(), check);
    for (int i = 0; i < POWER_CUTS; i++) {
      checkRecovery(store.afterPowerCut(random), replica.ledger.afterPowerCut(random), check);
    }
  }

  private void crashThroughout(DiskStep change, Check check) throws IOException {
    store.observer = _ -> crash(check);
    change.run();
    store.observer = _ -> {};
    crash(check);
  }

  /** Checks that the present segments, bases and restorable period are kept. */
  private Check keepsFiles() {
    Map<String, byte[]> files = new HashMap<>();
    for (String name : store.files()) {
      if (name.matches("(stream|base)-.*") && store.get(name).length > 0) {
        files.put(name, store.get(name));
      }
    }
    long restorable = log.oldestRestorableOffset();
    return (disk, found) -> {
      files.forEach((name, content) -> assertThat(disk.get(name)).as(name).isEqualTo(content));
      assertThat(found.oldestRestorableOffset()).isEqualTo(restorable);
    };
  }

  @ParameterizedTest
  @EnumSource
  void l2_aCrashWhileAGapOpensShouldLeaveTheOldOrTheNewAofWithAllFormerFiles(Former former)
      throws IOException {
    prepare(former);
    long leftAt = log.writtenOffset();
    BaseDraft draft = missAndReceiveBase();
    Check keepsFiles = keepsFiles();
    Set<Long> ends = new HashSet<>();

    crashThroughout(
        () -> log.continueAt(draft, history),
        (disk, found) -> {
          keepsFiles.of(disk, found);
          ends.add(found.writtenOffset());
        });

    assertThat(ends).containsExactlyInAnyOrder(leftAt, stream.end());
    crash((_, found) -> assertThat(found.writtenOffset()).isEqualTo(stream.end()));
  }

  @ParameterizedTest
  @EnumSource
  void l2_aCrashWhileGapsCloseShouldKeepAllFormerFilesAndLetTheFetchGoOn(Former former)
      throws IOException {
    prepare(former);
    openGap();
    replicateASegment();
    Check keepsFiles = keepsFiles();

    crashThroughout(
        () -> assertJoinsTheMastersStream(log),
        (disk, found) -> {
          keepsFiles.of(disk, found);
          assertThat(found.writtenOffset()).isEqualTo(stream.end());
        });

    crash((_, found) -> assertThat(found.gaps()).isEmpty());
  }

  /** Makes the disk full from this operation on, and returns a counter that is then negative. */
  private AtomicInteger fillDiskAt(int operation) {
    AtomicInteger left = new AtomicInteger(operation);
    store.observer =
        _ -> {
          if (left.getAndDecrement() == 0) {
            store.setCapacity(store.used());
            replica.ledger.full = true;
          }
        };
    return left;
  }

  private void freeDisk() {
    store.observer = _ -> {};
    store.setCapacity(Long.MAX_VALUE);
    replica.ledger.full = false;
    replica.ledger.sync();
  }

  /** Returns whether the change has reached that operation. */
  private boolean survivesFullDisk(int operation, DiskStep change) throws IOException {
    Check keepsFiles = keepsFiles();
    AtomicInteger left = fillDiskAt(operation);
    try {
      change.run();
    } catch (DiskFullException _) {
      assertThat(left).hasNegativeValue();
    }
    freeDisk();
    crash(keepsFiles);
    return left.get() < 0;
  }

  @ParameterizedTest
  @EnumSource
  void aFullDiskWhileAGapOpensShouldLoseNoFormerFile(Former former) throws IOException {
    boolean wasFull = true;
    for (int operation = 0; wasFull; operation++) {
      LogGapTest run = new LogGapTest();
      run.prepare(former);
      BaseDraft draft = run.missAndReceiveBase();
      wasFull = run.survivesFullDisk(operation, () -> run.log.continueAt(draft, run.history));
    }
  }

  @ParameterizedTest
  @EnumSource
  void l5_aLedgerThatCannotRecordTheGapShouldCostTheIdButNoFile(Former former) throws IOException {
    prepare(former);
    BaseDraft draft = missAndReceiveBase();
    Set<String> files = store.files();
    files.removeIf(name -> !name.matches("(stream|base)-.*") || store.get(name).length == 0);
    replica.ledger.full = true;
    log.continueAt(draft, history);

    SegmentedLog found = LogFixture.open(store, replica.ledger.reopened(), OPTIONS);

    assertThat(store.files()).containsAll(files);
    assertThat(found.history().covers(history.id(), stream.end())).isFalse();
    assertJoinsTheMastersStream(found);
  }

  @ParameterizedTest
  @EnumSource
  void aFullDiskShouldOnlyInterruptTheFetch(Former former) throws IOException {
    boolean wasFull = true;
    for (int operation = 0; wasFull; operation++) {
      LogGapTest run = new LogGapTest();
      run.prepare(former);
      run.openGap();
      wasFull = run.survivesFullDisk(operation, () -> run.assertJoinsTheMastersStream(run.log));
      run.assertJoinsTheMastersStream(run.log);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aRewriteShouldKeepTheGapAndWhatPrecedesIt(Former former) throws IOException {
    prepare(former);
    OffsetRange gap = openGap();
    long restorable = log.oldestRestorableOffset();
    replicateASegment();

    crashThroughout(
        this::rewrite,
        (_, found) -> {
          assertThat(found.gaps()).contains(gap);
          assertThat(found.oldestRestorableOffset()).isEqualTo(restorable);
        });

    assertJoinsTheMastersStream(log);
  }

  @Test
  void theBaseAfterAGapShouldOutlastRewritesBecauseNoOlderOneCanReplaceIt() throws IOException {
    prepare(Former.ONLY_A_BASE);
    long base = openGap().end();

    for (int i = 0; i < 3; i++) {
      replicateASegment();
      rewrite();
    }

    assertThat(log.bases().getLast().offset()).isEqualTo(base);
  }

  private void rollBackTo(long offset) throws IOException {
    try (LogCut cut = log.prepareCut(new DivergencePoint(history.id(), offset))) {
      cut.rollBack();
    }
  }

  @ParameterizedTest
  @EnumSource
  void l5_aRollbackAsFarAsTheBaseShouldKeepTheGapAndWhatPrecedesIt(Former former)
      throws IOException {
    prepare(former);
    OffsetRange gap = openGap();
    Check keepsFiles = keepsFiles();
    replicateASegment();
    replicateASegment();
    stopWriter();

    for (long offset : List.of(stream.boundaryBefore(gap.end() + 400), gap.end())) {
      long end = log.writtenOffset();
      crashThroughout(
          () -> rollBackTo(offset),
          (disk, found) -> {
            keepsFiles.of(disk, found);
            assertThat(found.gaps()).contains(gap);
            assertThat(found.writtenOffset()).isIn(offset, end);
          });
    }

    assertJoinsTheMastersStream(log);
  }

  @Test
  void l5_aRollbackIntoTheFetchedPartShouldBeRefusedBecauseNoBasePrecedesIt() throws IOException {
    prepare(Former.SEGMENTS_AND_BASES);
    openGap();
    fetchOne(log);
    stopWriter();

    assertThatThrownBy(() -> rollBackTo(log.held().start())).hasMessageContaining("gap");
    assertThat(restarted().writtenOffset()).isEqualTo(stream.end());
  }

  private void impose(RetentionLimit limit) {
    switch (limit) {
      case SIZE -> log.configure(log.options().withRetention(0, Long.MAX_VALUE));
      case TIME -> {
        log.configure(log.options().withRetention(Long.MAX_VALUE, 1000));
        replica.millis += 1000;
      }
      default ->
          log.catalog()
              .reserve(
                  new SpaceReservation() {
                    @Override
                    public long reservedBytes() {
                      return Long.MAX_VALUE;
                    }

                    @Override
                    public boolean isShortOfSpace(long written) {
                      return false;
                    }
                  });
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SIZE", "TIME", "VOLUME"})
  void retentionShouldDeleteTheGapsWithTheFilesBeforeThem(RetentionLimit limit) throws IOException {
    for (Former former : Former.values()) {
      LogGapTest run = new LogGapTest();
      run.prepare(former);
      long base = run.openGap().end();
      run.replicateASegment();
      run.fetchOne(run.log);
      run.impose(limit);

      run.crashThroughout(
          run.log.retention()::retire,
          (_, found) -> assertThat(found.writtenOffset()).isEqualTo(run.stream.end()));

      assertThat(run.log.gaps()).isEmpty();
      assertThat(run.log.oldestRestorableOffset()).isEqualTo(base);
      assertThat(run.store.files())
          .containsExactlyInAnyOrder(
              MANIFEST,
              new BaseName(base).fileName(),
              new SegmentName(base).fileName(),
              new SegmentName(run.stream.end()).fileName());
    }
  }

  @Test
  void aRestartShouldNotLetAGapHoldUpTheRetentionTime() throws IOException {
    prepare(Former.A_GAP_AND_ITS_BASE);
    replicateASegment();
    rewrite();
    SegmentedLog later =
        SegmentedLog.open(
            OPTIONS.withRetention(Long.MAX_VALUE, 60_000),
            LogFixture.AS_MASTER,
            store.copy(),
            replica.ledger.reopened().source(),
            new RespScanner(),
            () -> replica.millis + 60_000,
            random);

    later.retention().retire();

    assertThat(later.oldestOffset()).isEqualTo(stream.end());
  }

  @Test
  void l2_aGapWithoutItsMarkerShouldCountAsCorruption() throws IOException {
    prepare(Former.A_GAP_AND_ITS_BASE);
    long start = log.gaps().getFirst().start();

    store.delete(new GapName(start).fileName());

    assertThat(corruptionIn(store, replica.ledger))
        .map(LogInspector.Finding::offset)
        .containsExactly(start);
  }

  @Test
  void theRepairOfALostSegmentAfterAGapShouldEndTheAofAtItsBase() throws IOException {
    prepare(Former.A_GAP_AND_ITS_BASE);
    store.delete(new SegmentName(stream.end()).fileName());

    assertThatThrownBy(this::restarted).hasMessageContaining("truncate /memory " + stream.end());
    truncate(stream.end());

    assertJoinsTheMastersStream(restarted());
  }

  private void truncate(long offset) throws IOException {
    LogTruncation.truncate(
        OPTIONS, store, replica.ledger.source(), new RespScanner(), () -> 0, offset);
  }

  @ParameterizedTest
  @EnumSource
  void aTruncationAtAGapShouldBeRefusedUntilTheBaseAfterItIsDeleted(Former former)
      throws IOException {
    prepare(former);
    OffsetRange gap = openGap();
    replicateASegment();

    assertThatThrownBy(() -> truncate(gap.start())).hasMessageContaining("the base is after");
    store.delete(MANIFEST);
    assertThatThrownBy(() -> truncate(gap.start())).hasMessageContaining("the base is after");
    store.delete(new BaseName(gap.end()).fileName());
    truncate(gap.start());

    SegmentedLog found = restarted();
    assertThat(found.writtenOffset()).isEqualTo(gap.start());
    assertJoinsTheMastersStream(found);
  }
}
