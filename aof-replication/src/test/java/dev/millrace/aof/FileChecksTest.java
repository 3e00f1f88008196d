package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.check.Scrub;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.SegmentInfo;
import dev.millrace.aof.core.Verification;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.aof.read.SegmentSource;
import dev.millrace.aof.retention.RetentionTest;
import dev.millrace.backlog.Check;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the detection of corrupt AOF files. The test AOF has, in order: an old base snapshot, two
 * old segments, the current snapshot, two sealed segments and the open segment.
 */
class FileChecksTest {
  private final TestStream stream = new TestStream(3);
  private final LogFixture fixture;
  private final SegmentedLog log;
  private final MemoryStore store;
  private final Scrub scrub;

  /** The ways in which a file can be lost or corrupted. */
  enum Corruption {
    DELETED,
    TRUNCATED,
    OVERWRITTEN,
    /** Bit rot: the content changes, but the file's metadata does not. */
    DECAYED
  }

  FileChecksTest() throws IOException {
    fixture = RetentionTest.filled(stream, LogFixture.OPTIONS.withBasesKept(2));
    log = fixture.log;
    store = fixture.store;
    RetentionTest.adoptBase(fixture, 0);
    RetentionTest.adoptBase(fixture, segment(2).range().start());
    fixture.write(stream.next());
    fixture.writer.checkpoint(0);
    scrub = new Scrub(log.checks());
    scrub.step(Long.MAX_VALUE);
  }

  private SegmentInfo segment(int index) {
    return log.segments().get(index);
  }

  private String fileOf(int segment) {
    return segment(segment).name().fileName();
  }

  private void corrupt(String file, Corruption how) throws IOException {
    byte[] content = store.get(file);
    switch (how) {
      case DELETED -> store.delete(file);
      case TRUNCATED -> store.put(file, Arrays.copyOf(content, content.length - 1));
      case OVERWRITTEN -> {
        content[5] ^= 4;
        store.put(file, content);
      }
      case DECAYED -> store.decay(file, 5);
    }
  }

  /**
   * Advances the clock by seven hours, and then lets the background check ({@link Scrub}) verify
   * all files in small steps.
   */
  private void scrubAll() throws IOException {
    fixture.millis += TimeUnit.HOURS.toMillis(7);
    for (long read = 0; read < 2 * store.used(); read += 7) {
      scrub.step(7);
    }
  }

  private void repair() throws IOException {
    fixture.writer.roll(0);
    RetentionTest.adoptBase(fixture, stream.end());
    assertThat(log.checks().needsRepair()).isFalse();
    SegmentedLog started =
        LogFixture.open(store.copy(), new MemoryLedger(List.of()), LogFixture.OPTIONS);
    assertThat(started.recovery().end()).isEqualTo(stream.end());
    assertThat(started.recovery().report()).noneMatch(line -> line.contains("contiguous"));
  }

  @Test
  void shouldDetectASnapshotModifiedRightAfterStartup() throws IOException {
    MemoryStore disk = store.copy();
    SegmentedLog started = LogFixture.open(disk, new MemoryLedger(List.of()), LogFixture.OPTIONS);
    String base = new BaseName(started.bases().getFirst().offset()).fileName();
    byte[] content = disk.get(base);
    content[5] ^= 4;
    disk.put(base, content);

    new Scrub(started.checks()).step(Long.MAX_VALUE);

    assertThat(started.checks().needsRepair()).isTrue();
  }

  @Test
  void shouldDetectASnapshotCorruptedWhileBeingAddedToTheAof() throws IOException {
    fixture.writer.roll(0);
    String base = new BaseName(stream.end()).fileName();
    store.observer =
        _ -> {
          if (store.files().contains(base)) {
            store.observer = _ -> {};
            byte[] content = store.get(base);
            content[5] ^= 4;
            store.put(base, content);
          }
        };
    RetentionTest.adoptBase(fixture, stream.end());

    scrub.step(0);

    assertThat(log.checks().needsRepair()).isTrue();
  }

  @Test
  void shouldAcceptFilesRewrittenWithIdenticalContent() throws IOException {
    store.put(fileOf(1), store.get(fileOf(1)));
    store.put(new BaseName(0).fileName(), new byte[10]);

    scrubAll();

    assertThat(log.checks().badFiles()).isZero();
    assertThat(log.held().start()).isZero();
  }

  @ParameterizedTest
  @EnumSource
  void l8_aCorruptOldSegmentShouldNeverBeSent(Corruption how) throws IOException {
    long end = segment(1).range().end();
    corrupt(fileOf(1), how);

    scrubAll();

    assertThat(log.checks().badFiles()).isOne();
    assertThat(log.checks().needsRepair()).isFalse();
    assertThat(log.openTransfer(end - 1)).isNull();
    assertThat(log.retention().lastLimit()).isEqualTo(RetentionLimit.BAD_SEGMENT);
    log.retention().retire();
    assertThat(segment(0).range().start()).isEqualTo(end);
  }

  @ParameterizedTest
  @EnumSource
  void corruptionAfterTheLatestSnapshotShouldRequireANewSnapshot(Corruption how)
      throws IOException {
    corrupt(fileOf(3), how);
    scrubAll();

    assertThat(log.checks().repairOffset()).isEqualTo(segment(3).range().end());
    repair();
  }

  @ParameterizedTest
  @EnumSource
  void l8_aCorruptOpenSegmentShouldNeverBeSent(Corruption how) throws IOException {
    corrupt(fileOf(4), how);

    try (SegmentSource source = log.openForReplica(segment(4).range().start())) {
      assertThatThrownBy(() -> Check.present(source, "held").next(1))
          .hasMessageContaining(fileOf(4));
    }
    assertThat(log.checks().repairOffset()).isEqualTo(stream.end());
    repair();
  }

  @ParameterizedTest
  @EnumSource
  void l8_aCorruptSnapshotShouldNeverBeSent(Corruption how) throws IOException {
    BaseInfo base = log.bases().getFirst();
    String file = new BaseName(base.offset()).fileName();
    corrupt(file, how);
    scrubAll();

    assertThatThrownBy(() -> log.openBase(base)).hasMessageContaining(file);
    assertThat(log.checks().needsRepair()).isTrue();
    repair();
    assertThat(store.files()).doesNotContain(file);
    assertThat(log.held().start()).as("replicas can still resume").isZero();
  }

  @ParameterizedTest
  @EnumSource(names = "DECAYED", mode = EnumSource.Mode.EXCLUDE)
  void l8_shouldDetectThatAFileChangedAfterItWasVerified(Corruption how) throws IOException {
    corrupt(fileOf(0), how);
    log.checks().checkFrom(0);
    assertThat(log.held().start()).isEqualTo(segment(1).range().start());

    corrupt(new BaseName(log.bases().getFirst().offset()).fileName(), how);
    log.checks().checkForRestart();
    assertThat(log.checks().needsRepair()).isTrue();
  }

  @Test
  void verificationShouldIgnoreFilesDeletedByRetention() throws IOException {
    fixture.millis += TimeUnit.HOURS.toMillis(7);
    Verification inProgress =
        new Verification(store, Check.present(log.catalog().segmentAt(0), "held"));
    inProgress.advance(3);
    log.configure(log.options().withRetention(0, 0));
    log.retention().retire();

    inProgress.advance(Long.MAX_VALUE);
    log.checks().recordResult(inProgress);

    assertThat(inProgress.problem()).isNotNull();
    assertThat(log.checks().badFiles()).isZero();
  }

  @Test
  void shouldRecreateTheManifestAndAnEmptySegmentIfTheyAreDeleted() throws IOException {
    fixture.writer.roll(0);
    long start = stream.end();
    store.delete(fileOf(5));
    store.delete("appendonly.aof.manifest");

    scrub.step(0);
    fixture.write(stream.next());
    scrub.step(0);

    assertThat(log.checks().badFiles()).isZero();
    assertThat(store.get(fileOf(5))).isEqualTo(stream.bytes(start, stream.end()));
    assertThat(store.files()).contains("appendonly.aof.manifest");
  }

  @Test
  void l2_anFsyncShouldCoverARecreatedSegment() throws IOException {
    fixture.writer.roll(0);
    store.delete(fileOf(5));
    scrub.step(0);
    byte[] command = stream.next();

    fixture.write(command);
    fixture.writer.sync();

    for (int seed = 0; seed < 20; seed++) {
      assertThat(store.afterPowerCut(new SplittableRandom(seed)).get(fileOf(5))).isEqualTo(command);
    }
  }

  @Test
  void writesShouldSucceedIfARecreatedSegmentIsDeletedAgain() throws IOException {
    fixture.writer.roll(0);
    store.delete(fileOf(5));
    scrub.step(0);
    store.delete(fileOf(5));

    fixture.write(stream.next());
    scrub.step(0);

    assertThat(log.checks().repairOffset()).isEqualTo(stream.end());
  }

  @Test
  void l5_aCorruptBaseWithoutItsOwnChecksumShouldNotBeLoaded() throws IOException {
    TestStream written = new TestStream(1);
    LogFixture made = LogFixture.threeSegments(written);
    made.writer.roll(0);
    byte[] rdb = {1, 2, 3, 0, 0, 0, 0, 0, 0, 0, 0};
    BaseDraft draft = made.log.drafts().newBase(written.end(), 0);
    draft.write(ByteBuffer.wrap(rdb));
    draft.adopt();
    MemoryStore disk = made.store.copy();
    SegmentedLog intact = LogRecoveryTest.reopen(disk, made.ledger.reopened());
    intact.checks().checkBeforeLoading(intact.bases().getFirst());

    rdb[1]++;
    disk.put(new BaseName(written.end()).fileName(), rdb);
    SegmentedLog corrupt = LogRecoveryTest.reopen(disk, made.ledger.reopened());

    assertThatThrownBy(() -> corrupt.checks().checkBeforeLoading(corrupt.bases().getFirst()))
        .hasMessageContaining("checksum mismatch");
  }
}
