package dev.millrace.aof.append;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.lmax.disruptor.EventPoller;
import dev.millrace.aof.LogFixture;
import dev.millrace.aof.MemoryLedger;
import dev.millrace.aof.MemoryStore;
import dev.millrace.aof.RespScanner;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.TestStream;
import dev.millrace.aof.check.LogInspector;
import dev.millrace.aof.core.FsyncPolicy;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.integrity.LogDamagedException;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.Check;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.StreamEvent;
import dev.millrace.backlog.StreamRing;
import dev.millrace.backlog.SystemEnvironment;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulates very slow fsyncs: the journal's sync thread runs only when the test allows it. */
class SlowFsyncTest {
  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final int SEGMENT_BYTES = 1 << 20;

  private final MemoryStore store = new MemoryStore();
  private final MemoryLedger ledger = new MemoryLedger(List.of());
  private final TestStream stream = new TestStream(7);
  private final SegmentedLog log;
  private final Backlog backlog = new Backlog(0, 0, 1 << 12, 1 << 20);
  private final StreamRing<JournalControl> ring =
      new StreamRing<>(Environment.SYSTEM, 16, (thread, event, failure) -> {});
  private final EventPoller<StreamEvent<JournalControl>> events = ring.addPoller();
  private final ArrayDeque<Runnable> cycles = new ArrayDeque<>();
  private final List<Long> durable = new ArrayList<>();
  private final Journal journal;
  private long nanos;
  private long pausedNanos;

  /** The sync thread runs once the journal has paused for this long in total. */
  private long diskResumesNanos = 600 * SECOND_NANOS;

  SlowFsyncTest() throws IOException {
    Environment environment =
        new SystemEnvironment() {
          @Override
          public void parkNanos(long pause) {
            nanos += pause;
            pausedNanos += pause;
            if (pausedNanos >= diskResumesNanos) {
              runPendingFsyncs();
            }
          }

          @Override
          public long nanoTime() {
            return nanos;
          }
        };
    LogOptions usual = LogFixture.OPTIONS;
    log =
        LogFixture.open(
            store,
            ledger,
            new LogOptions(
                usual.name(),
                SEGMENT_BYTES,
                usual.retentionBytes(),
                usual.retentionMillis(),
                usual.fsync(),
                usual.basesKept(),
                environment));
    journal =
        new Journal(
            LogFixture.catalogOf(log),
            log.retention(),
            backlog,
            durable::add,
            (state, why) -> {},
            () -> nanos,
            cycles::add,
            cycles::add);
  }

  @AfterEach
  void shouldHaveClosedEveryFile() {
    journal.onShutdown();
    backlog.close();
    assertThat(store.openFiles()).isZero();
  }

  private void append(byte[] unit) throws Exception {
    backlog.append(unit, 0, unit.length);
    backlog.publish();
    ring.tryPublishAppended(stream.end(), 0);
    deliver();
  }

  private void control(JournalControl control) throws Exception {
    ring.tryPublishControl(control, stream.end(), 0);
    deliver();
  }

  private void deliver() throws Exception {
    events.poll((event, sequence, endOfBatch) -> {
      journal.onEvent(event, sequence, endOfBatch);
      return true;
    });
  }

  /**
   * Writes the given number of segments, advancing the clock by one second for each. The last
   * segment stays open.
   */
  private void fill(int segments) throws Exception {
    for (int i = 0; i < segments; i++) {
      control(JournalControl.ROLL);
      append(stream.add(TestStream.select(0)));
      nanos += SECOND_NANOS;
      append(stream.next());
    }
  }

  private void runPendingFsyncs() {
    while (!cycles.isEmpty()) {
      cycles.remove().run();
    }
  }

  private List<Manifest.Entry> listed(MemoryStore disk) throws IOException {
    return Check.present(Manifest.read(disk, LogFixture.OPTIONS.name()), "a manifest").segments();
  }

  @Test
  void shouldKeepAppendingAcrossSegmentsWithoutAnyFsync() throws Exception {
    int before = store.syncs;

    fill(5);

    assertThat(store.syncs).isEqualTo(before);
    assertThat(log.writtenOffset()).isEqualTo(stream.end());
    assertThat(log.durableOffset()).isZero();
    assertThat(LogFixture.replayed(log, 0)).isEqualTo(stream.bytes());
  }

  @Test
  @Tag("slow")
  void shouldFsyncALongWriteInPiecesButReportItDurableOnlyAsAWhole() throws Exception {
    control(new JournalControl.Configure(LogFixture.OPTIONS.withFsync(FsyncPolicy.ALWAYS)));
    List<Long> writtenAtFsyncs = new ArrayList<>();
    store.syncFails =
        name -> name.startsWith("stream-") && !writtenAtFsyncs.add(log.writtenOffset());
    long piece = Journal.FSYNC_PIECE_BYTES;

    append(stream.add(TestStream.command("SET", "k", "v".repeat(2 * Journal.FSYNC_PIECE_BYTES))));

    assertThat(writtenAtFsyncs).containsExactly(piece, 2 * piece, stream.end());
    assertThat(durable).containsExactly(stream.end());
  }

  @Test
  void shouldPollLessOftenOnceEverythingIsDurable() throws Exception {
    append(stream.add(TestStream.select(0)));
    assertThat(journal.idleNanos()).as("before the fsync").isLessThan(SECOND_NANOS / 10);

    nanos += SECOND_NANOS;
    journal.onTimeout(0);
    assertThat(journal.idleNanos()).as("during the fsync").isLessThan(SECOND_NANOS / 10);

    runPendingFsyncs();
    assertThat(log.durableOffset()).isEqualTo(stream.end());
    assertThat(journal.idleNanos()).isEqualTo(SECOND_NANOS);
  }

  @Test
  void writtenDataShouldSurviveAProcessKill() throws Exception {
    fill(5);

    MemoryStore left = store.copy();
    SegmentedLog restarted = LogFixture.open(left, ledger.reopened(), LogFixture.OPTIONS);

    assertThat(LogFixture.replayed(restarted, 0)).isEqualTo(stream.bytes());
    assertThat(listed(left)).hasSize(5);
  }

  @Test
  void recoveryShouldFsyncDataLeftInThePageCache() throws Exception {
    fill(5);
    journal.onShutdown();

    MemoryLedger afterKill = ledger.reopened();
    LogFixture.open(store, afterKill, LogFixture.OPTIONS);

    for (int seed = 0; seed < 20; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      SegmentedLog log =
          LogFixture.open(
              store.afterPowerCut(random), afterKill.afterPowerCut(random), LogFixture.OPTIONS);
      assertThat(LogFixture.replayed(log, 0)).isEqualTo(stream.bytes());
    }
  }

  @Test
  void shouldFsyncAllPendingSegmentsInOnePass() throws Exception {
    fill(5);
    int before = store.syncs;

    runPendingFsyncs();

    assertThat(store.syncs - before).as("five segments and one manifest").isEqualTo(6);
    assertThat(durable).isSorted().endsWith(stream.end());
    assertThat(listed(store)).hasSize(5);
  }

  @Test
  void aBurstShouldNotBeSlowedDown() throws Exception {
    fill(WritePace.FREE_SEGMENTS);

    assertThat(pausedNanos).isZero();
    assertThat(journal.stuckNanos()).isZero();
  }

  @Test
  void beyondABurstTheJournalShouldPauseButLeaveTheFsyncsToTheOtherThread() throws Exception {
    fill(20);
    int before = store.syncs;

    for (int i = 0; i < 3; i++) {
      append(stream.add(TestStream.command("SET", "k", "v".repeat(SEGMENT_BYTES / 10))));
    }

    assertThat(pausedNanos).isBetween(SECOND_NANOS / 10, SECOND_NANOS);
    assertThat(store.syncs).isEqualTo(before);
    assertThat(journal.stuckNanos()).as("a disk that hangs").isGreaterThan(5 * SECOND_NANOS);
    runPendingFsyncs();
    assertThat(journal.stuckNanos()).isZero();
  }

  @Test
  void l7_atTheLimitTheJournalShouldWaitForTheDisk() throws Exception {
    diskResumesNanos = 10 * SECOND_NANOS;
    fill(WritePace.LAG_SEGMENTS_MAX);
    assertThat(log.fsyncs().count()).isZero();

    fill(1);

    assertThat(log.fsyncs().count()).isGreaterThanOrEqualTo(WritePace.LAG_SEGMENTS_MAX);
  }

  @Test
  void l7_theDurableOffsetShouldFollowTheFsyncsWithinOneBatch() throws Exception {
    fill(WritePace.LAG_SEGMENTS_MAX);
    List<Long> unreported = new ArrayList<>();
    store.syncFails =
        name -> {
          long reported =
              log.segments().stream()
                  .filter(each -> each.range().end() <= log.durableOffset())
                  .count();
          return !unreported.add(log.fsyncs().count() - reported);
        };

    runPendingFsyncs();

    assertThat(unreported).allMatch(count -> count + WritePace.LAG_SEGMENTS_MAX + 1 < 32);
  }

  @Test
  void l2_anFsyncedSegmentShouldSurviveAPowerCutBeforeItIsListed() throws Exception {
    fill(5);
    String third = log.segments().get(3).name().fileName();
    store.syncFails = third::equals;
    runPendingFsyncs();
    long fsynced = log.segments().get(2).range().end();

    for (int seed = 0; seed < 20; seed++) {
      MemoryStore disk = store.afterPowerCut(new SplittableRandom(seed));
      try (SegmentedLog recovered =
          LogFixture.open(disk, new MemoryLedger(List.of()), LogFixture.OPTIONS)) {
        assertThat(recovered.writtenOffset()).isGreaterThanOrEqualTo(fsynced);
      }
    }
  }

  @Test
  @Tag("slow")
  void aSmallSegmentShouldGoToTheDiskInFewRoundTrips() throws Exception {
    append(stream.add(TestStream.command("SET", "k", "v".repeat(5 << 20))));
    fill(1);
    runPendingFsyncs();

    assertThat(store.writeBacks).containsExactly(2L << 20, 2L << 20);
  }

  @Test
  void shouldCompleteASyncRequestOnlyAfterTheFsync() throws Exception {
    fill(2);
    List<Long> completed = new ArrayList<>();
    control(new JournalControl.Fsync(completed::add));
    assertThat(completed).isEmpty();

    runPendingFsyncs();

    assertThat(completed).containsExactly(stream.end());
  }

  @Test
  void shouldCompletePendingFsyncsBeforeStopping() throws Exception {
    fill(3);

    control(new JournalControl.Stop(journal));
    runPendingFsyncs();

    assertThat(journal.state()).isEqualTo(JournalState.STOPPED);
    SplittableRandom random = new SplittableRandom(1);
    SegmentedLog next =
        LogFixture.open(
            store.afterPowerCut(random), ledger.afterPowerCut(random), LogFixture.OPTIONS);
    assertThat(next.recovery().end()).isEqualTo(stream.end());
    assertThat(next.recovery().report()).isEmpty();
  }

  @Test
  void shouldFailWhenABackgroundFsyncFails() throws Exception {
    fill(2);
    store.syncFails = name -> true;
    runPendingFsyncs();

    journal.onTimeout(0);

    assertThat(journal.state()).isEqualTo(JournalState.FAILED);
    assertThat(log.durableOffset()).isZero();
  }

  @Test
  void shouldDiscardSegmentsAfterATornSegment() throws Exception {
    fill(3);
    MemoryStore left = store.copy();
    String second = log.segments().get(1).name().fileName();
    left.put(second, Arrays.copyOf(left.get(second), left.get(second).length - 1));

    List<LogInspector.Finding> findings =
        new LogInspector(left, LogFixture.OPTIONS, new RespScanner(), List.of()).verify();
    SegmentedLog restarted = LogFixture.open(left, ledger.reopened(), LogFixture.OPTIONS);

    assertThat(findings).hasSize(2).allMatch(LogInspector.Finding::torn);
    assertThat(restarted.segments()).hasSize(2);
    assertThat(restarted.recovery().report())
        .anyMatch(line -> line.contains("follows a torn segment"));
    assertThat(LogFixture.replayed(restarted, 0))
        .isEqualTo(stream.bytes(0, restarted.recovery().end()));
  }

  @Test
  void recoveryShouldDetectLossOfFsyncedDataEvenIfTheManifestIsStale() throws Exception {
    String manifest = Manifest.fileName(LogFixture.OPTIONS.name());
    byte[] old = store.get(manifest);
    fill(3);
    runPendingFsyncs();
    MemoryStore left = store.copy();
    left.put(manifest, old);
    String second = log.segments().get(1).name().fileName();
    left.put(second, Arrays.copyOf(left.get(second), left.get(second).length - 1));

    assertThatThrownBy(() -> LogFixture.open(left, ledger.reopened(), LogFixture.OPTIONS))
        .isInstanceOf(LogDamagedException.class);
    assertThat(left.files()).contains(log.segments().getLast().name().fileName());
  }
}
