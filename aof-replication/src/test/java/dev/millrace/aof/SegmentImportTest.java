package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.core.SegmentInfo;
import dev.millrace.aof.directory.TemporaryNames;
import dev.millrace.aof.fetch.SegmentExport;
import dev.millrace.aof.fetch.SegmentImport;
import dev.millrace.aof.fetch.SegmentOffer;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.integrity.LogDamagedException;
import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.aof.read.SegmentPiece;
import dev.millrace.aof.retention.Claim;
import dev.millrace.backlog.Check;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Passes segments from a master's AOF to that of a replica, which began with a full sync. */
class SegmentImportTest {
  private static final int SEGMENT_BYTES = 3000;

  private final TestStream stream = new TestStream(5);
  private final LogFixture master = LogFixture.fresh();
  private final MemoryStore store = new MemoryStore();
  private final MemoryLedger ledger = new MemoryLedger(List.of());
  private final SegmentedLog log = LogFixture.open(store, ledger, LogFixture.OPTIONS);

  SegmentImportTest() throws IOException {
    for (int i = 0; i < 3; i++) {
      long end = stream.end() + SEGMENT_BYTES;
      while (stream.end() < end) {
        master.write(stream.next());
      }
      master.writer.roll(0);
    }
    BaseDraft draft = master.log.drafts().newBase(stream.end(), 0);
    draft.write(ByteBuffer.wrap(new byte[100]));
    draft.adopt();
  }

  private void fullSyncAt(long offset) throws IOException {
    BaseDraft draft = log.drafts().newRestartBase(offset);
    draft.write(ByteBuffer.wrap(new byte[100]));
    log.restart(draft, master.log.history());
  }

  private void compressMaster() throws IOException {
    while (master.log.compression().hasWork()) {
      assertThat(master.log.compression().compressNext(_ -> true)).isTrue();
    }
  }

  private SegmentImport newImport() {
    return log.newImport(() -> {});
  }

  private SegmentOffer nextOffer() {
    return Check.present(master.log.offerBefore(log.retention().firstOffset()), "an offer");
  }

  private void fetchOne(SegmentImport target, int checksumError) throws IOException {
    fetchOne(master.log, target, checksumError);
  }

  static void fetchOne(SegmentedLog source, SegmentImport target, int checksumError)
      throws IOException {
    try (SegmentExport export =
        Check.present(source.openExport(target.gapStart(), target.end()), "an export")) {
      long read;
      do {
        read = export.verifyStep();
      } while (read > 0);
      AtomicLong position = new AtomicLong();
      try (SegmentImport.Received received =
          target.receive(
              export.offer(),
              export.crc32c() + checksumError,
              bytesMax -> {
                ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(bytesMax, 1000));
                SegmentPiece content = export.content();
                assertThat(content.file().readFully(bytes, content.filePosition() + position.get()))
                    .isTrue();
                position.addAndGet(bytes.position());
                return bytes.flip();
              })) {
        received.store();
        received.add();
      }
    }
  }

  private void fetchAll() throws IOException {
    try (SegmentImport target = newImport()) {
      while (target.end() > 0) {
        fetchOne(target, 0);
      }
    }
  }

  private void assertHoldsTheStream(SegmentedLog held) throws IOException {
    long from = held.held().start();
    held.checks().requireIntactFrom(from);
    assertThat(LogFixture.replayed(held, from)).isEqualTo(stream.bytes(from, held.writtenOffset()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void l1_anAofThatBeginsInsideASegmentShouldGetExactlyTheBytesBefore(boolean isCompressed)
      throws IOException {
    if (isCompressed) {
      compressMaster();
    }
    fullSyncAt(stream.boundaryBefore(stream.end() - SEGMENT_BYTES / 2));
    fetchAll();

    for (SegmentedLog each :
        List.of(log, LogFixture.open(store.copy(), ledger.reopened(), LogFixture.OPTIONS))) {
      assertThat(each.held().start()).isZero();
      assertThat(each.segments())
          .map(SegmentInfo::isCompressed)
          .containsExactly(isCompressed, isCompressed, false, false);
      assertThat(each.segments().getFirst().crc32c())
          .isEqualTo(master.log.segments().getFirst().crc32c());
      assertThat(each.oldestRestorableOffset()).isEqualTo(log.writtenOffset());
      assertThat(each.retention().beganAt()).isZero();
      assertHoldsTheStream(each);
    }
    assertThat(master.log.isPinned()).isFalse();
  }

  @Test
  void theStartOfTheOpenSegmentShouldBeOffered() throws IOException {
    master.write(stream.next());
    fullSyncAt(stream.end());
    master.write(stream.next());
    fetchAll();

    assertHoldsTheStream(log);
    assertThat(master.log.offerBefore(stream.end() + 1)).isNull();
    assertThat(master.log.offerBefore(0)).isNull();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void l2_aPowerFailureAtAnyStepShouldLeaveNoGapAndNoWrongByte(boolean isCompressed)
      throws IOException {
    if (isCompressed) {
      compressMaster();
    }
    fullSyncAt(stream.end());
    SplittableRandom random = new SplittableRandom(1);
    List<Long> starts = new ArrayList<>();
    store.observer =
        _ -> {
          for (int i = 0; i < 5; i++) {
            MemoryStore disk = store.afterPowerCut(random);
            SegmentedLog found =
                LogFixture.open(disk, ledger.afterPowerCut(random), LogFixture.OPTIONS);
            assertThat(found.writtenOffset()).isEqualTo(stream.end());
            assertThat(disk.files()).doesNotContainAnyElementsOf(TemporaryNames.FETCHING);
            assertHoldsTheStream(found);
            starts.add(found.held().start());
          }
        };
    fetchAll();

    assertThat(starts.stream().distinct()).hasSize(4);
  }

  @Test
  void l8_aSegmentThatArrivesChangedShouldNotBeAdded() throws IOException {
    fullSyncAt(stream.end());
    try (SegmentImport target = newImport()) {
      assertThatThrownBy(() -> fetchOne(target, 1)).hasMessageContaining("wrong checksum");
    }

    assertThat(log.held().start()).isEqualTo(stream.end());
    assertThat(store.files()).doesNotContainAnyElementsOf(TemporaryNames.FETCHING);
  }

  @Test
  void l8_aCorruptSegmentShouldNotBeSent() throws IOException {
    fullSyncAt(stream.end());
    master.store.decay(new SegmentName(nextOffer().start()).fileName(), 10);

    assertThatThrownBy(this::fetchAll).hasMessageContaining("is corrupt");
    assertThat(master.log.offerBefore(stream.end())).isNull();
  }

  @Test
  void l5_aFullSyncToTheSameOffsetShouldEndAnImport() throws IOException {
    fullSyncAt(stream.end());
    try (SegmentImport target = newImport()) {
      fullSyncAt(stream.end());

      assertThatThrownBy(() -> fetchOne(target, 0)).hasMessageContaining("has been replaced");
    }
  }

  @Test
  void l5_fetchedSegmentsShouldNotPassForTheDatasetIfTheBaseIsLost() throws IOException {
    fullSyncAt(stream.end());
    fetchAll();
    MemoryStore disk = store.copy();
    disk.delete(Manifest.fileName(LogFixture.OPTIONS.name()));
    disk.delete(new BaseName(stream.end()).fileName());

    assertThatThrownBy(() -> LogFixture.open(disk, ledger.reopened(), LogFixture.OPTIONS))
        .isInstanceOf(LogDamagedException.class)
        .hasMessageContaining("the base is missing");
  }

  @Test
  void aSegmentThatRetentionWouldDeleteShouldBeRefused() throws IOException {
    fullSyncAt(stream.end());
    master.millis += 60_000;
    SegmentOffer offer = nextOffer();
    try (SegmentImport target = newImport()) {
      assertThat(target.refusal(offer)).isNull();

      log.configure(LogFixture.OPTIONS.withRetention(Long.MAX_VALUE, 59_000));
      assertThat(target.refusal(offer)).isEqualTo(RetentionLimit.TIME);

      log.configure(LogFixture.OPTIONS.withRetention(offer.storedBytes() - 1, Long.MAX_VALUE));
      assertThat(target.refusal(offer)).isEqualTo(RetentionLimit.SIZE);

      log.retention().claim(List.of(Claim.connectedAt(offer.start())));
      assertThat(target.refusal(offer)).as("a replica's claim overrides the size").isNull();

      store.setCapacity(store.used() + 2 * offer.storedBytes());
      assertThat(target.refusal(offer)).isEqualTo(RetentionLimit.VOLUME);
    }
  }

  @Test
  void aSegmentShouldBeFetchedIfAMasterWithTheSameFreeSpaceWouldKeepIt() throws IOException {
    BaseDraft draft = log.drafts().newRestartBase(stream.end());
    draft.write(ByteBuffer.wrap(new byte[2 * SEGMENT_BYTES]));
    log.restart(draft, master.log.history());
    store.setCapacity(store.used() + 2 * stream.end() + 100);
    try (SegmentImport target = newImport()) {
      while (target.end() > 0) {
        assertThat(target.refusal(nextOffer())).isNull();
        fetchOne(target, 0);
      }
    }
    log.retention().retire();

    assertThat(log.held().start()).isZero();
  }

  @Test
  void aSegmentThatRetentionHasDeletedShouldBeFetchedAgain() throws IOException {
    fullSyncAt(stream.end());
    fetchAll();
    log.configure(LogFixture.OPTIONS.withRetention(0, Long.MAX_VALUE));
    log.retention().retire();
    assertThat(log.held().start()).isEqualTo(stream.end());
    fetchAll();

    SegmentedLog reopened = LogFixture.open(store.copy(), ledger.reopened(), LogFixture.OPTIONS);
    assertThat(reopened.segments().getFirst().crc32c()).isNotNull();
    assertThat(reopened.held().start()).isZero();
    assertHoldsTheStream(reopened);
  }
}
