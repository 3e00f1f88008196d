package dev.millrace.aof.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.LogFixture;
import dev.millrace.aof.MemoryLedger;
import dev.millrace.aof.MemoryStore;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.TestStream;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.core.SegmentInfo;
import dev.millrace.aof.files.DiskFullException;
import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.aof.read.SegmentPiece;
import dev.millrace.aof.read.SegmentSource;
import dev.millrace.backlog.Check;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests which files retention deletes. Also checks that corrupt segments are never sent to
 * replicas.
 */
public class RetentionTest {
  private static final LogOptions NOTHING_KEPT = LogOptions.DEFAULTS.withRetention(0, 0);

  public static LogFixture filled(TestStream stream, LogOptions options) throws IOException {
    LogFixture fixture = new LogFixture(new MemoryStore(), new MemoryLedger(List.of()), options);
    for (int i = 0; i < 4; i++) {
      fixture.write(stream.add(TestStream.select(0)));
      fixture.write(stream.next());
      fixture.writer.roll(0);
    }
    return fixture;
  }

  public static void adoptBase(LogFixture fixture, long offset) throws IOException {
    BaseDraft draft = fixture.log.drafts().newBase(offset, 0);
    draft.write(ByteBuffer.wrap(new byte[10]));
    draft.adopt();
  }

  @Test
  void shouldKeepSegmentsNeededForRecoveryRegardlessOfLimits() throws IOException {
    TestStream stream = new TestStream(1);
    LogFixture fixture = filled(stream, NOTHING_KEPT);
    assertThat(fixture.log.segments()).hasSize(5);
    adoptBase(fixture, stream.end());
    assertThat(fixture.log.segments()).hasSize(1);
    assertThat(fixture.log.held().start()).isEqualTo(stream.end());
    assertThat(fixture.store.files()).filteredOn(n -> n.startsWith("stream-")).hasSize(1);
  }

  @Test
  void shouldKeepUnreplicatedSegmentsWhileDiskSpaceLasts() throws IOException {
    TestStream stream = new TestStream(1);
    LogFixture fixture = filled(stream, NOTHING_KEPT);
    long second = fixture.log.segments().get(1).range().start();
    fixture.log.retention().keepFor(second);
    adoptBase(fixture, stream.end());
    assertThat(fixture.log.held().start()).isEqualTo(second);

    fixture.store.setCapacity(fixture.store.used());
    fixture.log.retention().retire();
    assertThat(fixture.log.held().start()).isGreaterThan(second);

    fixture.log.retention().keepFor(Long.MAX_VALUE);
    fixture.log.retention().retire();
    assertThat(fixture.log.held().start()).isEqualTo(stream.end());
  }

  @Test
  void anOversizedSnapshotShouldFailBeforeFillingTheDisk() throws IOException {
    TestStream stream = new TestStream(1);
    LogFixture fixture = filled(stream, LogFixture.OPTIONS);
    fixture.store.setCapacity(fixture.store.used() + (4 << 20));
    try (BaseDraft draft = fixture.log.drafts().newBase(stream.end(), 0)) {
      assertThatExceptionOfType(DiskFullException.class)
          .isThrownBy(() -> {
            for (int i = 0; i < 64; i++) {
              draft.write(ByteBuffer.allocate(1 << 16));
            }
          });
      assertThat(fixture.store.usableBytes()).isGreaterThan(1 << 19);
    }
  }

  @Test
  void shouldLimitRetainedHistoryByFreeDiskSpace() throws IOException {
    TestStream stream = new TestStream(1);
    LogFixture fixture = filled(stream, LogFixture.OPTIONS);
    adoptBase(fixture, stream.end());
    assertThat(fixture.log.segments()).hasSize(5);
    long kept = stream.end();
    assertThat(fixture.log.held().start()).isZero();
    fixture.store.setCapacity(fixture.store.used() + kept);
    fixture.log.retention().retire();
    assertThat(fixture.log.segments()).as("as much is left as is kept").hasSize(5);
    assertThat(fixture.log.retention().roomBytes()).isEqualTo(2 * kept);
    fixture.store.setCapacity(fixture.store.used());
    fixture.log.retention().retire();
    long start = fixture.log.held().start();
    assertThat(fixture.log.retention().lastLimit()).isEqualTo(RetentionLimit.VOLUME);
    assertThat(kept - start).isBetween(1L, fixture.store.usableBytes());
    assertThat(fixture.log.retention().roomBytes()).isEqualTo(kept);
    SegmentInfo needed = fixture.log.segments().getLast();
    assertThat(needed.range().start()).isEqualTo(stream.end());
  }

  @Test
  void shouldKeepAnOldSnapshotAsLongAsItFitsInTheRetentionSize() throws IOException {
    TestStream stream = new TestStream(1);
    LogFixture fixture =
        new LogFixture(
            new MemoryStore(), new MemoryLedger(List.of()), LogFixture.OPTIONS.withBasesKept(2));
    for (int i = 0; i < 3; i++) {
      fixture.write(stream.add(TestStream.select(0)));
      fixture.writer.roll(0);
      adoptBase(fixture, stream.end());
    }
    List<BaseInfo> kept = fixture.log.bases().subList(0, 2);
    assertThat(kept)
        .extracting(BaseInfo::offset)
        .containsExactly(stream.end(), stream.end() / 3 * 2);
    // Lower the retention size in steps. Files must be deleted in this order: the segments before
    // the older snapshot, that snapshot, and the segments after it.
    long sinceFormer = stream.end() / 3 + kept.getLast().bytes();
    fixture.log.configure(fixture.log.options().withRetention(sinceFormer, Long.MAX_VALUE));
    fixture.log.retention().retire();
    assertThat(fixture.log.bases()).isEqualTo(kept);
    assertThat(fixture.log.held().start()).isEqualTo(kept.getLast().offset());
    fixture.log.configure(fixture.log.options().withRetention(sinceFormer - 1, Long.MAX_VALUE));
    fixture.log.retention().retire();
    assertThat(fixture.log.bases()).containsExactly(kept.getFirst());
    assertThat(fixture.log.held().start()).isEqualTo(kept.getLast().offset());
  }

  @Test
  void l3_referencedSegmentIsNeverDeleted() throws IOException {
    TestStream stream = new TestStream(1);
    LogFixture fixture = filled(stream, NOTHING_KEPT);
    SegmentInfo second = fixture.log.segments().get(1);
    long inside = second.range().start() + 3;
    Pin pin = Check.present(fixture.log.pin(inside), "held");
    adoptBase(fixture, stream.end());
    assertThat(fixture.log.held().start()).isEqualTo(second.range().start());
    assertThat(fixture.log.pin(0)).as("gone").isNull();
    assertThat(fixture.log.openTransfer(0)).isNull();
    pin.advance(second.range().end());
    fixture.log.retention().retire();
    assertThat(fixture.log.held().start()).isEqualTo(second.range().end());
    pin.close();
    fixture.log.retention().retire();
    assertThat(fixture.log.segments()).hasSize(1);
  }

  @Test
  void l3_aTransferKeepsItsSegmentsUntilItIsClosed() throws IOException {
    TestStream stream = new TestStream(1);
    LogFixture fixture = filled(stream, NOTHING_KEPT);

    try (SegmentSource _ = Check.present(fixture.log.openTransfer(0), "held")) {
      adoptBase(fixture, stream.end());
      assertThat(fixture.log.held().start()).isZero();
    }
    fixture.log.retention().retire();

    assertThat(fixture.log.held().start()).isEqualTo(stream.end());
  }

  @Test
  void l3_aPinCannotGoBackToBytesThatMayBeDeleted() throws IOException {
    Pin pin = Check.present(filled(new TestStream(1), NOTHING_KEPT).log.pin(5), "held");

    pin.advance(5);
    assertThatThrownBy(() -> pin.advance(4)).hasMessageContaining("cannot go back");
  }

  @Test
  void l3_aFullDiskShouldAbortASlowTransfer() throws IOException {
    TestStream stream = new TestStream(1);
    LogFixture fixture = filled(stream, NOTHING_KEPT);
    SegmentSource slow = Check.present(fixture.log.openTransfer(0), "held");
    SegmentSource quick = Check.present(fixture.log.openTransfer(stream.end() - 1), "held");
    adoptBase(fixture, stream.end());
    assertThat(slow.next(1)).isNotNull();

    fixture.store.setCapacity(fixture.store.used());
    fixture.log.retention().retire();

    assertThatThrownBy(() -> slow.next(1)).hasMessageContaining("lack of free space");
    assertThat(quick.next(1)).isNotNull();
    assertThat(fixture.store.usableBytes()).isGreaterThanOrEqualTo(stream.end() / 2);
  }

  @Test
  void l3_segmentsPinnedForInternalUseShouldBeKeptEvenOnAFullDisk() throws IOException {
    TestStream stream = new TestStream(1);
    LogFixture fixture = filled(stream, NOTHING_KEPT);
    Pin own = Check.present(fixture.log.pin(0), "held");
    Pin reader = Check.present(fixture.log.pinForReader(0), "held");
    adoptBase(fixture, stream.end());

    fixture.store.setCapacity(fixture.store.used());
    fixture.log.retention().retire();

    own.requireNotRevoked();
    reader.requireNotRevoked();
    assertThat(fixture.log.held().start()).isZero();
  }

  @Test
  void shouldDeleteOldSnapshotsBeforeAbortingATransfer() throws IOException {
    TestStream stream = new TestStream(1);
    LogFixture fixture = filled(stream, LogFixture.OPTIONS.withBasesKept(2));
    Pin replica = Check.present(fixture.log.pinForReader(0), "held");
    BaseDraft former =
        fixture.log.drafts().newBase(fixture.log.segments().get(3).range().start(), 0);
    former.write(ByteBuffer.allocate((int) stream.end()));
    former.adopt();
    adoptBase(fixture, stream.end());

    fixture.store.setCapacity(fixture.store.used() + 1);
    fixture.log.retention().retire();
    assertThat(fixture.log.bases()).hasSize(1);
    replica.requireNotRevoked();

    fixture.log.drafts().newBase(stream.end(), 2 * stream.end()).close();
    assertThatThrownBy(replica::requireNotRevoked).hasMessageContaining("lack of free space");
  }

  @Test
  void shouldKeepSegmentsForAnOfflineReplicaUntilNewWritesExceedTheRetentionSize()
      throws IOException {
    TestStream stream = new TestStream(1);
    LogFixture fixture = filled(stream, LogOptions.DEFAULTS.withRetention(50, Long.MAX_VALUE));
    fixture.log.retention().claim(List.of(Claim.connectedAt(1)));
    adoptBase(fixture, stream.end());
    assertThat(fixture.log.held().start()).isZero();

    Claim absent = new Claim(1, stream.end());
    fixture.log.retention().claim(List.of(absent));
    fixture.write(new byte[50]);
    fixture.log.retention().retire();
    assertThat(fixture.log.held().start()).isZero();
    assertThat(fixture.log.retention().headroom(absent, stream.end() + 20))
        .isEqualTo(Headroom.within(50, 20, "aof-retention-size"));

    fixture.write(new byte[1]);
    fixture.log.retention().retire();
    assertThat(fixture.log.held().start()).isEqualTo(stream.end());
  }

  @Test
  void shouldNotDeleteOldSegmentsDuringStartup() throws IOException {
    TestStream stream = new TestStream(1);
    LogFixture fixture = filled(stream, LogFixture.OPTIONS);
    adoptBase(fixture, stream.end());

    SegmentedLog started =
        LogFixture.open(fixture.store.copy(), new MemoryLedger(List.of()), NOTHING_KEPT);

    assertThat(started.held().start()).isZero();
    started.retention().retire();
    assertThat(started.held().start()).isEqualTo(stream.end());
  }

  @Test
  void l3_segmentsInUseSurviveRandomOperations() throws IOException {
    for (long seed = 0; seed < 40; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      TestStream stream = new TestStream(seed);
      LogFixture fixture =
          new LogFixture(new MemoryStore(), new MemoryLedger(List.of()), NOTHING_KEPT);
      List<Pin> pins = new ArrayList<>();
      List<SegmentSource> sources = new ArrayList<>();
      for (int i = 0; i < 200; i++) {
        switch (random.nextInt(8)) {
          case 0 -> {
            fixture.writer.roll(0);
            if (random.nextBoolean()) {
              adoptBase(fixture, stream.end());
            }
          }
          case 1 -> {
            Pin pin = fixture.log.pin(random.nextLong(stream.end() + 1));
            if (pin != null) {
              pins.add(pin);
            }
          }
          case 2 -> {
            SegmentSource source = fixture.log.openTransfer(random.nextLong(stream.end() + 1));
            if (source != null) {
              sources.add(source);
            }
          }
          case 3 -> {
            if (!pins.isEmpty()) {
              pins.remove(random.nextInt(pins.size())).close();
            }
          }
          case 4 -> send(fixture, stream, sources, random);
          default -> fixture.write(stream.next());
        }
        long start = fixture.log.held().start();
        assertThat(pins).as("seed %d", seed).allMatch(p -> p.offset() >= start);
        assertThat(sources).as("seed %d", seed).allMatch(s -> s.offset() >= start);
      }
    }
  }

  private static void send(
      LogFixture fixture, TestStream stream, List<SegmentSource> sources, SplittableRandom random)
      throws IOException {
    if (sources.isEmpty()) {
      return;
    }
    SegmentSource source = sources.get(random.nextInt(sources.size()));
    SegmentPiece piece = source.next(random.nextInt(1, 500));
    if (piece == null) {
      assertThat(source.offset()).isEqualTo(fixture.log.writtenOffset());
      return;
    }
    ByteBuffer bytes = ByteBuffer.allocate((int) piece.bytes());
    assertThat(piece.file().readFully(bytes, piece.filePosition())).isTrue();
    assertThat(bytes.array())
        .isEqualTo(stream.bytes(piece.offset(), piece.offset() + piece.bytes()));
    source.advance(piece.bytes());
  }

  @Test
  void l4_aSnapshotInProgressShouldProtectLaterSegmentsFromDeletion() throws IOException {
    TestStream stream = new TestStream(1);
    LogFixture fixture = filled(stream, NOTHING_KEPT);
    long first = fixture.log.segments().get(1).range().start();
    BaseDraft draft = fixture.log.drafts().newBase(first, 0);
    adoptBase(fixture, stream.end());
    assertThat(fixture.log.held().start()).isEqualTo(first);
    draft.close();
    assertThat(fixture.store.files()).noneMatch(n -> n.startsWith("temp-"));
    fixture.log.retention().retire();
    assertThat(fixture.log.segments()).hasSize(1);
  }

  @Test
  void l8_corruptSegmentIsNeverServed() throws IOException {
    TestStream stream = new TestStream(1);
    LogFixture fixture = filled(stream, LogFixture.OPTIONS);
    SegmentInfo second = fixture.log.segments().get(1);
    byte[] whole = fixture.store.get(second.name().fileName());
    whole[5] ^= 4;
    fixture.store.put(second.name().fileName(), whole);
    SegmentSource source = Check.present(fixture.log.openTransfer(0), "held");
    SegmentPiece good = Check.present(source.next(1 << 20), "the first is good");
    source.advance(good.bytes());
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThatThrownBy(() -> source.next(1))
          .isInstanceOf(IOException.class)
          .hasMessageContaining(second.name().fileName())
          .hasMessageContaining("offset " + second.range().start());
    }
    source.close();
    assertThat(fixture.log.held().start()).isEqualTo(second.range().end());
    assertThat(fixture.log.openTransfer(second.range().start())).isNull();
    assertThat(fixture.log.segments().get(1).corrupt()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"1, 2", "2, 0", "3, 0"})
  void aCorruptSegmentShouldCostOnlyTheHistoryUpToItAndNothingThatARestartNeeds(
      int corrupt, int firstKept) throws IOException {
    LogFixture fixture = filled(new TestStream(1), LogFixture.OPTIONS);
    List<Long> starts = fixture.log.segments().stream().map(each -> each.range().start()).toList();
    adoptBase(fixture, starts.get(2));
    fixture
        .log
        .checks()
        .markBad(
            LogFixture.catalogOf(fixture.log).requireSegmentAt(starts.get(corrupt)), "is corrupt");

    fixture.log.retention().retire();

    assertThat(fixture.log.segments().getFirst().range().start()).isEqualTo(starts.get(firstKept));
  }

  @Test
  void earlierDeletionsShouldNotCountAsFreeSpaceAgain() throws IOException {
    TestStream stream = new TestStream(1);
    LogFixture fixture = filled(stream, NOTHING_KEPT);
    adoptBase(fixture, stream.end());
    fixture.store.setCapacity(fixture.store.used() + 1000);

    fixture.log.retention().retire();

    assertThat(fixture.log.retention().roomBytes()).isEqualTo(1000);
    assertThat(fixture.log.retention().roomBytesAt(stream.end() + 300)).isEqualTo(700);
  }
}
