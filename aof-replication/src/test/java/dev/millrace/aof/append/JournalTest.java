package dev.millrace.aof.append;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.LogFixture;
import dev.millrace.aof.MemoryLedger;
import dev.millrace.aof.MemoryStore;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.TestStream;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.core.FsyncPolicy;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.core.SegmentInfo;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.aof.read.SegmentPiece;
import dev.millrace.aof.read.SegmentSource;
import dev.millrace.aof.resync.ResyncDecision;
import dev.millrace.aof.resync.ResyncPolicy;
import dev.millrace.aof.resync.ResyncRequest;
import dev.millrace.aof.resync.ResyncSources;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.BacklogReader;
import dev.millrace.backlog.Check;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.backlog.StreamRing;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the journal on its own thread, with a real ring and backlog and an in-memory disk. */
@Tag("slow")
class JournalTest {
  private final MemoryStore store = new MemoryStore();
  private final MemoryLedger ledger = new MemoryLedger(List.of());
  private final TestStream stream = new TestStream(5);
  private final AtomicLong durable = new AtomicLong();
  private final List<JournalState> states = new CopyOnWriteArrayList<>();
  private final List<Throwable> failures = new CopyOnWriteArrayList<>();
  private SegmentedLog log = LogFixture.fresh().log;
  private Backlog backlog = new Backlog(0, 1 << 16, 1 << 12, 1 << 20);
  private StreamRing<JournalControl> ring = newRing();
  private Journal journal = start(LogFixture.OPTIONS);

  private StreamRing<JournalControl> newRing() {
    return new StreamRing<>(
        Environment.SYSTEM, 16, (thread, event, failure) -> failures.add(failure));
  }

  private Journal start(LogOptions options) {
    try {
      log = LogFixture.open(store, ledger, options);
      backlog.close();
      backlog = new Backlog(log.writtenOffset(), 1 << 16, 1 << 12, 1 << 20);
      ring = newRing();
      Journal started =
          new Journal(
              LogFixture.catalogOf(log),
              log.retention(),
              backlog,
              durable::set,
              (state, why) -> states.add(state),
              System::nanoTime,
              Runnable::run,
              Runnable::run);
      ring.addConsumer("journal", started).timeOutAfter(() -> TimeUnit.MILLISECONDS.toNanos(5));
      ring.start();
      return started;
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @BeforeEach
  void assertNothingWritten() {
    assertThat(log.writtenOffset()).isZero();
  }

  @AfterEach
  void closeAndCheckForLeaks() {
    journal.abortWaits();
    ring.close();
    backlog.close();
    assertThat(failures).isEmpty();
    assertThat(store.openFiles()).isZero();
  }

  private void append(byte[] unit) {
    backlog.append(unit, 0, unit.length);
    backlog.publish();
    ring.tryPublishAppended(stream.end(), 0);
  }

  private void control(JournalControl control) {
    await().pollInSameThread().until(() -> ring.flush() || ring.hasRoom());
    assertThat(ring.tryPublishControl(control, stream.end(), 0)).isTrue();
  }

  private void stop() {
    control(new JournalControl.Stop(journal));
    drain();
    assertThat(journal.state()).isEqualTo(JournalState.STOPPED);
  }

  private void drain() {
    // The ring is single-producer, so poll it from this thread.
    await()
        .pollInSameThread()
        .atMost(Duration.ofSeconds(20))
        .pollInterval(Duration.ofMillis(2))
        .until(() -> ring.flush() && ring.isDrained());
  }

  @Test
  void l1_segmentsContainExactlyTheReplicationStream() throws IOException {
    for (int i = 0; i < 2000; i++) {
      if (i % 250 == 0) {
        control(JournalControl.ROLL);
        append(stream.add(TestStream.select(0)));
      }
      append(stream.next());
      if (i % 50 == 0) {
        drain();
      }
    }
    stop();
    ByteArrayOutputStream files = new ByteArrayOutputStream();
    for (SegmentInfo segment : log.segments()) {
      assertThat(segment.range().start()).isEqualTo(files.size());
      files.writeBytes(store.get(segment.name().fileName()));
      assertThat(segment.range().end()).isEqualTo(files.size());
    }
    assertThat(log.segments()).hasSize(8);
    assertThat(files.toByteArray()).isEqualTo(stream.bytes());
    SegmentedLog reopened = LogFixture.open(store, ledger.reopened(), LogFixture.OPTIONS);
    assertThat(reopened.recovery().cleanStop()).isTrue();
  }

  @Test
  void l2_bytesAreAppendedThenWrittenThenFsynced() {
    SplittableRandom random = new SplittableRandom(4);
    for (int i = 0; i < 3000; i++) {
      append(stream.next());
      if (random.nextInt(100) == 0) {
        control(new JournalControl.Fsync(offset -> {}));
      }
      long durableNow = log.durableOffset();
      long writtenNow = log.writtenOffset();
      assertThat(durableNow).isLessThanOrEqualTo(writtenNow);
      assertThat(writtenNow).isLessThanOrEqualTo(backlog.appendedOffset());
    }
    stop();
    assertThat(log.durableOffset()).isEqualTo(stream.end());
    assertThat(durable.get()).isEqualTo(stream.end());
  }

  @Test
  void shouldFsyncOncePerBatchWithAppendfsyncAlways() {
    log.configure(LogFixture.OPTIONS.withFsync(FsyncPolicy.ALWAYS));
    int before = store.syncs;
    int events = 500;
    for (int i = 0; i < events; i++) {
      append(stream.next());
    }
    drain();
    await().until(() -> durable.get() == stream.end());
    assertThat(store.syncs - before).isBetween(1, events);
    assertThat(log.durableOffset()).isEqualTo(stream.end());
    stop();
  }

  @Test
  void shouldBufferWritesWhileTheDiskIsFull() throws IOException {
    store.setCapacity(store.used() + 4000);
    while (stream.end() < 20_000) {
      append(stream.next());
    }
    await()
        .pollInSameThread()
        .until(() -> {
          ring.flush();
          return journal.state() == JournalState.DISK_FULL;
        });
    assertThat(log.writtenOffset()).isLessThan(stream.end());
    control(JournalControl.ROLL);
    append(stream.add(TestStream.select(0)));
    store.setCapacity(store.used() + 100_000);
    stop();
    assertThat(states)
        .containsExactly(JournalState.DISK_FULL, JournalState.RUNNING, JournalState.STOPPED);
    SegmentedLog reopened = LogFixture.open(store, ledger.reopened(), LogFixture.OPTIONS);
    assertThat(LogFixture.replayed(reopened, 0)).isEqualTo(stream.bytes());
  }

  private void writeSegmentsAndBase() throws IOException {
    for (int i = 0; i < 4; i++) {
      append(stream.next());
      control(JournalControl.ROLL);
    }
    drain();
    BaseDraft draft = log.drafts().newBase(stream.end(), 0);
    draft.write(ByteBuffer.allocate(10));
    draft.adopt();
    assertThat(log.segments()).hasSize(5);
  }

  @Test
  void shouldDeleteOldSegmentsWhenTheDiskIsFull() throws IOException {
    writeSegmentsAndBase();
    Pin pin = Check.present(log.pin(0), "held");
    store.setCapacity(store.used());
    append(stream.next());
    await()
        .pollInSameThread()
        .until(() -> ring.flush() && journal.state() == JournalState.DISK_FULL);
    pin.close();
    await().until(() -> log.writtenOffset() == stream.end());
    assertThat(log.held().start()).isPositive();
    stop();
  }

  @Test
  void shouldReserveDiskSpaceForASnapshotInProgress() throws IOException {
    append(stream.next());
    control(JournalControl.ROLL);
    drain();
    int baseBytes = 3000;
    BaseDraft draft = log.drafts().newBase(stream.end(), baseBytes);
    store.setCapacity(store.used() + baseBytes + 1000);
    long cut = stream.end();
    while (stream.end() < cut + 2000) {
      append(stream.next());
    }
    for (int i = 0; i < 3; i++) {
      draft.write(ByteBuffer.allocate(baseBytes / 3));
    }
    await().during(Duration.ofMillis(50)).until(() -> log.writtenOffset() == cut);
    draft.adopt();
    store.setCapacity(store.used() + 100_000);
    await().pollInSameThread().until(() -> ring.flush() && log.writtenOffset() == stream.end());
    assertThat(log.bases()).hasSize(1);
    stop();
  }

  @Test
  void shouldKeepWritingSegmentsWhenTheLedgerRunsOutOfDiskSpace() throws IOException {
    ledger.full = true;
    writeSegmentsAndBase();
    ReplicationHistory fork =
        log.history().fork(ReplicationId.random(new SplittableRandom(1)), stream.end());
    control(new JournalControl.ChangeHistory(fork));
    append(stream.next());
    stop();
    assertThat(log.bases()).hasSize(1);
    SegmentedLog found =
        LogFixture.open(store, ledger.afterPowerCut(new SplittableRandom(1)), LogFixture.OPTIONS);
    assertThat(found.writtenOffset()).isEqualTo(stream.end());
    assertThat(found.history().id()).isNotEqualTo(fork.id());
  }

  @Test
  void shouldDelayWritesUntilTheDiskHasRoomToRecreateTheManifest() throws IOException {
    append(stream.next());
    stop();
    ring.close();
    String manifest = Manifest.fileName(LogFixture.OPTIONS.name());
    store.delete(manifest);
    store.setCapacity(store.used() + 1);
    journal = start(LogFixture.OPTIONS);
    append(stream.next());
    await()
        .pollInSameThread()
        .until(() -> ring.flush() && journal.state() == JournalState.DISK_FULL);
    assertThat(log.writtenOffset()).isLessThan(stream.end());
    assertThat(store.exists(manifest)).isFalse();
    store.setCapacity(Long.MAX_VALUE);
    stop();
    assertThat(log.writtenOffset()).isEqualTo(stream.end());
    assertThat(store.exists(manifest)).isTrue();
  }

  @Test
  void shouldDeleteSegmentsImmediatelyWhenRetentionIsLowered() throws IOException {
    writeSegmentsAndBase();
    control(new JournalControl.Configure(LogFixture.OPTIONS.withRetention(0, Long.MAX_VALUE)));
    drain();
    assertThat(log.segments()).hasSize(1);
    stop();
  }

  @Test
  void shouldTreatAFailedFsyncAsFatal() {
    append(stream.next());
    control(new JournalControl.Fsync(offset -> {}));
    drain();
    long before = durable.get();
    AtomicInteger tries = new AtomicInteger();
    store.syncFails =
        name -> {
          tries.incrementAndGet();
          return true;
        };
    append(stream.next());
    control(new JournalControl.Fsync(offset -> failures.add(new Error())));
    append(stream.next());
    control(new JournalControl.Fsync(offset -> failures.add(new Error())));
    drain();
    assertThat(journal.state()).isEqualTo(JournalState.FAILED);
    assertThat(states).containsExactly(JournalState.FAILED);
    assertThat(tries.get()).isEqualTo(1);
    assertThat(durable.get()).isEqualTo(before);
  }

  @Test
  void shouldRewriteDataAfterFsyncFailsWithEnospc() throws IOException {
    for (FsyncPolicy policy : List.of(FsyncPolicy.ALWAYS, FsyncPolicy.EVERYSEC)) {
      log.configure(LogFixture.OPTIONS.withFsync(policy));
      append(stream.add(TestStream.select(0)));
      append(stream.next());
      drain();
      AtomicInteger failing = new AtomicInteger(3);
      store.syncHitsEnospc = name -> name.startsWith("stream-") && failing.getAndDecrement() > 0;
      // Cause an fsync, which will fail. "appendfsync always" fsyncs after the write, and
      // "everysec" fsyncs on the switch to a new segment.
      append(stream.next());
      control(JournalControl.ROLL);
      await().pollInSameThread().until(() -> ring.flush() && durable.get() == stream.end());
      // The journal reports its recovery only after the step that has made the offset durable.
      drain();
      assertThat(failing.get()).isNegative();
      MemoryStore left = store.afterPowerCut(new SplittableRandom(1));
      SegmentedLog found = LogFixture.open(left, ledger.reopened(), LogFixture.OPTIONS);
      assertThat(LogFixture.replayed(found, 0)).isEqualTo(stream.bytes());
    }
    assertThat(states)
        .containsExactly(
            JournalState.DISK_FULL,
            JournalState.RUNNING,
            JournalState.DISK_FULL,
            JournalState.RUNNING);
    append(stream.add(TestStream.select(0)));
    stop();
  }

  @Test
  void aFailedFsyncShouldBeFatalIfTheDataCannotBeRewrittenFromTheBacklog() {
    log.configure(LogFixture.OPTIONS.withFsync(FsyncPolicy.NO));
    long before = durable.get();
    store.syncHitsEnospc = name -> name.startsWith("stream-");
    while (stream.end() < 1 << 18) {
      append(stream.next());
    }
    drain();
    backlog.trim();
    control(new JournalControl.Fsync(offset -> failures.add(new Error())));
    drain();
    assertThat(journal.state()).isEqualTo(JournalState.FAILED);
    assertThat(durable.get()).isEqualTo(before);
  }

  @Test
  void shouldIgnoreAStopEventMeantForThePreviousJournal() throws IOException {
    control(new JournalControl.Stop(null));
    append(stream.next());
    drain();
    assertThat(journal.state()).isEqualTo(JournalState.RUNNING);
    stop();
    assertThat(log.writtenOffset()).isEqualTo(stream.end());
  }

  @Test
  void shouldRecordReplicationIdChangesAndResyncDecisions() {
    ReplicationHistory fork =
        log.history().fork(ReplicationId.random(new SplittableRandom(1)), stream.end());
    control(new JournalControl.ChangeHistory(fork));
    ResyncDecision decision =
        ResyncPolicy.decide(
            new ResyncRequest(
                "10.0.0.1:6379",
                null,
                0,
                true,
                new ResyncSources(
                    fork, 0, null, new OffsetRange(0, 0), 0, RetentionLimit.SIZE, 0, 0)));
    control(new JournalControl.ResyncDecided(decision));
    stop();
    assertThat(log.history()).isEqualTo(fork);
    assertThat(ledger.all())
        .filteredOn(LedgerRecord.Resync.class::isInstance)
        .extracting(record -> ((LedgerRecord.Resync) record).decision())
        .containsExactly(decision);
    assertThat(ledger.all())
        .filteredOn(LedgerRecord.HistoryChanged.class::isInstance)
        .extracting(record -> ((LedgerRecord.HistoryChanged) record).history())
        .endsWith(fork);
  }

  @Test
  void aResyncShouldMissNoBytesWhenItSwitchesFromTheAofToTheBacklog() throws IOException {
    append(stream.add(TestStream.select(0)));
    for (int i = 0; i < 400; i++) {
      append(stream.next());
      if (i % 100 == 99) {
        control(JournalControl.ROLL);
        append(stream.add(TestStream.select(0)));
      }
    }
    drain();
    await().until(() -> log.writtenOffset() == stream.end());
    ByteArrayOutputStream received = new ByteArrayOutputStream();
    SegmentSource source = Check.present(log.openTransfer(0), "offset 0 is held");
    BacklogReader reader = null;
    SplittableRandom random = new SplittableRandom(2);
    while (reader == null) {
      SegmentPiece piece = Check.present(source.next(random.nextInt(1, 900)), "written, not given");
      ByteBuffer bytes = ByteBuffer.allocate((int) piece.bytes());
      assertThat(piece.file().readFully(bytes, piece.filePosition())).isTrue();
      received.write(bytes.array(), 0, bytes.capacity());
      source.advance(piece.bytes());
      reader = source.handOver(backlog, 1000);
    }
    source.close();
    append(stream.next());
    var slice = reader.next(1 << 20);
    while (slice != null) {
      byte[] part = new byte[slice.lengthBytes()];
      slice.buffer().get(part);
      slice.release();
      received.writeBytes(part);
      slice = reader.next(1 << 20);
    }
    reader.close();
    assertThat(received.toByteArray()).isEqualTo(stream.bytes());
    stop();
  }
}
