package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.append.DirectWriter;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.format.CutName;
import dev.millrace.aof.start.LogCut;
import dev.millrace.backlog.DivergencePoint;
import dev.millrace.backlog.ReplicationHistory;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests rolling the AOF back to the divergence point and saving the discarded writes. */
class LogRollbackTest {
  private static final int BASE_BYTES = 600;

  private final TestStream stream = new TestStream(7);

  /** Creates an AOF with three segments. The second and third each begin at a base snapshot. */
  private LogFixture written(int basesKept) throws IOException {
    LogOptions options = LogFixture.OPTIONS.withBasesKept(basesKept);
    LogFixture fixture = new LogFixture(new MemoryStore(), new MemoryLedger(List.of()), options);
    for (int segment = 0; segment < 3; segment++) {
      if (segment > 0) {
        fixture.writer.roll(0);
        BaseDraft draft = fixture.log.drafts().newBase(stream.end(), 0);
        draft.write(ByteBuffer.wrap(new byte[BASE_BYTES]));
        draft.adopt();
      }
      fixture.write(stream.add(TestStream.select(0)));
      for (int i = 0; i < 12; i++) {
        fixture.write(stream.next());
        if (i % 5 == 4) {
          fixture.writer.checkpoint(0);
        }
      }
    }
    return fixture;
  }

  private static void stop(LogFixture fixture) throws IOException {
    fixture.writer.finish(0);
    fixture.log.catalog().endAppending();
  }

  private DivergencePoint forkIn(LogFixture fixture, long offset) {
    return new DivergencePoint(fixture.log.history().id(), stream.boundaryBefore(offset));
  }

  private static void rollBack(SegmentedLog log, DivergencePoint fork) throws IOException {
    try (LogCut cut = log.prepareCut(fork)) {
      cut.rollBack();
    }
  }

  /** Reads the discarded writes back from the {@code cut-*.aof} files. */
  private static byte[] discardedBytes(MemoryStore store) {
    List<CutName> cuts = new ArrayList<>();
    store.files().forEach(name -> CutName.parse(name).ifPresent(cuts::add));
    cuts.sort(Comparator.comparingLong(CutName::from));
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (CutName cut : cuts) {
      byte[] part = store.get(cut.fileName());
      assertThat(part).hasSize((int) (cut.to() - cut.from()));
      all.writeBytes(part);
    }
    return all.toByteArray();
  }

  /** The divergence point lies in the middle or last segment, either at its start or inside it. */
  @ParameterizedTest
  @ValueSource(strings = {"last", "middle", "start of last", "start of middle"})
  void shouldMoveDivergedWritesOutOfTheAof(String where) throws IOException {
    LogFixture fixture = written(3);
    long last = fixture.log.segments().get(2).range().start();
    long middle = fixture.log.segments().get(1).range().start();
    DivergencePoint fork =
        forkIn(
            fixture,
            switch (where) {
              case "last" -> (last + stream.end()) / 2;
              case "middle" -> (middle + last) / 2;
              case "start of last" -> last;
              default -> middle;
            });
    stop(fixture);
    rollBack(fixture.log, fork);

    assertThat(fixture.log.writtenOffset()).isEqualTo(fork.offset());
    assertThat(fixture.log.openSegmentStart()).isEqualTo(fork.offset());
    assertThat(LogFixture.replayed(fixture.log, 0)).isEqualTo(stream.bytes(0, fork.offset()));
    assertThat(discardedBytes(fixture.store)).isEqualTo(stream.bytes(fork.offset(), stream.end()));
    assertThat(fixture.log.bases())
        .map(BaseInfo::offset)
        .isEqualTo(fork.offset() >= last ? List.of(last, middle) : List.of(middle));
    assertThat(fixture.log.history().idIsOwn()).isFalse();

    // Append the new master's writes. A restart must recover them, together with the data from
    // before the divergence point.
    TestStream masterStream = new TestStream(8);
    DirectWriter writer = new DirectWriter(fixture.log);
    writer.write(ByteBuffer.wrap(masterStream.add(TestStream.select(0))));
    writer.write(ByteBuffer.wrap(masterStream.next()));
    writer.roll(0);
    writer.write(ByteBuffer.wrap(masterStream.add(TestStream.select(0))));
    writer.finish(0);
    SegmentedLog again =
        LogFixture.open(fixture.store, fixture.ledger.reopened(), LogFixture.OPTIONS);
    assertThat(again.recovery().report()).noneMatch(line -> line.contains("torn"));
    assertThat(again.recovery().end()).isEqualTo(fork.offset() + masterStream.end());
    long from = again.recovery().replayFrom();
    assertThat(from).isEqualTo(fork.offset() >= last ? last : middle);
    ByteArrayOutputStream expected = new ByteArrayOutputStream();
    expected.writeBytes(stream.bytes(from, fork.offset()));
    expected.writeBytes(masterStream.bytes());
    assertThat(LogFixture.replayed(again, from)).isEqualTo(expected.toByteArray());
    assertThat(discardedBytes(fixture.store)).isEqualTo(stream.bytes(fork.offset(), stream.end()));
  }

  @Test
  void shouldLeaveTheAofUnchangedOnAFullDisk() throws IOException {
    LogFixture fixture = written(1);
    stop(fixture);
    DivergencePoint fork = forkIn(fixture, stream.end() - 200);
    // A rollback saves the discarded writes to a file. With 1 free byte, that file does not fit.
    // With 10,000 free bytes it fits, but would leave too little free space.
    for (long freeBytes : new long[] {1, 10_000}) {
      fixture.store.setCapacity(fixture.store.used() + freeBytes);
      assertThatThrownBy(() -> fixture.log.prepareCut(fork)).isInstanceOf(IOException.class);
      assertThat(fixture.store.files()).noneMatch(name -> name.startsWith("temp"));
    }
    fixture.store.setCapacity(Long.MAX_VALUE);
    SegmentedLog again =
        LogFixture.open(fixture.store, fixture.ledger.reopened(), LogFixture.OPTIONS);
    assertThat(again.recovery().end()).isEqualTo(stream.end());
    assertThat(discardedBytes(fixture.store)).isEmpty();
  }

  /**
   * Simulates a power failure before every disk operation. Each failure is simulated several times,
   * and each time loses a different part of the data that was not yet fsynced.
   */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void l5_aRollbackShouldBeAtomicAcrossAPowerCut(int seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    LogFixture fixture = written(3);
    stop(fixture);
    long middle = fixture.log.segments().get(1).range().start();
    DivergencePoint fork =
        forkIn(fixture, seed == 0 ? middle : random.nextLong(middle, stream.end() - 1));
    ReplicationHistory before = fixture.log.history();
    List<MemoryStore> disks = new ArrayList<>();
    List<MemoryLedger> ledgers = new ArrayList<>();
    List<String> when = new ArrayList<>();
    fixture.store.observer =
        operation -> {
          for (int i = 0; i < 8; i++) {
            disks.add(fixture.store.afterPowerCut(random));
            ledgers.add(fixture.ledger.afterPowerCut(random));
            when.add(operation);
          }
        };
    rollBack(fixture.log, fork);
    fixture.store.observer = operation -> {};
    assertThat(disks).hasSizeGreaterThan(80);

    int after = 0;
    for (int i = 0; i < disks.size(); i++) {
      String as = "seed " + seed + ", before " + when.get(i);
      SegmentedLog log = LogFixture.open(disks.get(i), ledgers.get(i), LogFixture.OPTIONS);
      long end = log.recovery().end();
      long from = log.recovery().replayFrom();
      assertThat(end).as(as).isIn(fork.offset(), stream.end());
      assertThat(LogFixture.replayed(log, from)).as(as).isEqualTo(stream.bytes(from, end));
      assertThat(log.history().validUpTo(before.id())).as(as).isEqualTo(end);
      assertThat(log.ledgerEvents().times()).as(as).allMatch(time -> time.offset() <= end);
      boolean done = end == fork.offset();
      assertThat(discardedBytes(disks.get(i)))
          .as(as)
          .isEqualTo(done ? stream.bytes(end, stream.end()) : new byte[0]);
      assertThat(disks.get(i).files()).as(as).noneMatch(name -> name.startsWith("rollback-"));
      after += done ? 1 : 0;
    }
    assertThat(after).isBetween(1, disks.size() - 1);
  }
}
