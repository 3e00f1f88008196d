package dev.millrace.aof.append;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.LogFixture;
import dev.millrace.aof.MemoryLedger;
import dev.millrace.aof.MemoryStore;
import dev.millrace.aof.RespScanner;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.TestStream;
import dev.millrace.aof.check.LogInspector;
import dev.millrace.aof.integrity.SuspectCommands;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.BacklogReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests recovery when a disk sector near the end of the AOF reads as zeros. The ledger has no
 * checksum for that part of the AOF yet.
 */
class LostSectorTest {

  private static final byte[] LONG_SET = TestStream.command("SET", "k", "v".repeat(2000));
  private static final byte[] ZEROS_SET = TestStream.command("SET", "k", "\0".repeat(2000));

  private final TestStream stream = new TestStream(1);

  private static SegmentedLog reopen(MemoryStore store, MemoryLedger ledger) throws IOException {
    return LogFixture.open(store, ledger, LogFixture.OPTIONS);
  }

  private static MemoryStore withLostSector(LogFixture fixture) {
    MemoryStore store = fixture.store.copy();
    byte[] segment = store.get(fixture.lastSegment());
    int sectorEnd = (segment.length - 100) / 512 * 512;
    Arrays.fill(segment, sectorEnd - 512, sectorEnd, (byte) 0);
    store.put(fixture.lastSegment(), segment);
    return store;
  }

  private static List<LogInspector.Finding> verify(MemoryStore store, MemoryLedger ledger)
      throws IOException {
    return new LogInspector(
            store, LogFixture.OPTIONS, new RespScanner(), ledger.reopened().records())
        .verify();
  }

  @Test
  void l5_shouldTruncateTheAofBeforeACommandThatFailsItsChecksum() throws IOException {
    LogFixture fixture = LogFixture.threeSegments(stream);
    fixture.write(stream.add(TestStream.checksum(LONG_SET)));
    long command = stream.end();
    fixture.write(stream.add(LONG_SET));

    SegmentedLog log = reopen(withLostSector(fixture), fixture.ledger.reopened());

    assertThat(log.recovery().end()).isEqualTo(command);
    assertThat(log.checks().doubts()).isZero();
  }

  @Test
  void l5_shouldDetectCorruptionIfACommandAndItsChecksumAreInDifferentSegments()
      throws IOException {
    LogFixture fixture = LogFixture.threeSegments(stream);
    fixture.write(stream.add(TestStream.checksum(LONG_SET)));
    fixture.writer.roll(0);
    long command = stream.end();
    fixture.write(stream.add(LONG_SET));

    assertThat(reopen(withLostSector(fixture), fixture.ledger.reopened()).recovery().end())
        .isEqualTo(command);
  }

  @Test
  void aZeroFilledValueWithAValidChecksumShouldLoadWithoutAWarning() throws IOException {
    LogFixture fixture = LogFixture.threeSegments(stream);
    fixture.write(stream.add(TestStream.checksum(ZEROS_SET)));
    fixture.write(stream.add(ZEROS_SET));

    SegmentedLog log = reopen(fixture.store.copy(), fixture.ledger.reopened());

    assertThat(LogFixture.replayed(log, 0)).isEqualTo(stream.bytes());
    assertThat(log.recovery().report()).isEmpty();
  }

  @Test
  void recoveryShouldIgnoreTheChecksumOfACommandThatWasNeverWritten() throws IOException {
    LogFixture fixture = LogFixture.threeSegments(stream);
    fixture.write(stream.add(TestStream.checksum(ZEROS_SET)));
    fixture.write(stream.add(TestStream.select(0)));
    fixture.write(stream.add(LONG_SET));

    assertThat(reopen(fixture.store.copy(), fixture.ledger.reopened()).recovery().end())
        .isEqualTo(stream.end());
  }

  @Test
  void l5_everyStartupShouldWarnAboutAZeroedSectorThatNoChecksumCovers() throws IOException {
    LogFixture fixture = LogFixture.threeSegments(stream);
    long command = stream.end();
    fixture.write(stream.add(LONG_SET));
    MemoryStore store = withLostSector(fixture);
    MemoryLedger ledger = fixture.ledger;

    for (int start = 0; start < 2; start++) {
      ledger = ledger.reopened();
      LogFixture next = new LogFixture(store, ledger, LogFixture.OPTIONS);
      next.writer.finish(0);
      assertThat(next.log.recovery().end()).isEqualTo(stream.end());
      assertThat(next.log.checks().doubts()).isOne();
      assertThat(next.log.recovery().report())
          .singleElement()
          .asString()
          .contains("power cut", "aof truncate " + store.directory() + " " + command + "`");
      assertThat(verify(store, ledger)).singleElement().matches(LogInspector.Finding::isDoubt);
    }

    store.delete("doubt-" + command);
    assertThat(verify(store, ledger)).isEmpty();
    assertThat(reopen(store, ledger.reopened()).recovery().report()).isEmpty();
  }

  @Test
  void shouldReportAZeroedSectorThatFollowsAZeroFilledValue() throws IOException {
    LogFixture fixture = LogFixture.threeSegments(stream);
    long first = stream.end();
    fixture.write(stream.add(ZEROS_SET));
    long second = stream.end();
    fixture.write(stream.add(LONG_SET));
    MemoryStore store = withLostSector(fixture);

    SegmentedLog log = reopen(store, fixture.ledger.reopened());

    assertThat(log.checks().doubts()).isEqualTo(2);
    assertThat(log.recovery().report()).singleElement().asString().contains("each of 2 commands");
    assertThat(SuspectCommands.in(store)).containsExactly(first, second);
    SuspectCommands.removeFrom(store, second);
    assertThat(SuspectCommands.in(store)).containsExactly(first);
  }

  @ParameterizedTest
  @CsvSource({
    "first boot, first boot, 0",
    "first boot, second boot, 1",
    "first boot, '', 1",
    "'', '', 1"
  })
  void zerosShouldBeDoubtedUnlessThePageCacheHasSurvived(String before, String after, int doubts)
      throws IOException {
    MemoryStore store = new MemoryStore();
    store.pageCacheId = before;
    LogFixture fixture = new LogFixture(store, new MemoryLedger(List.of()), LogFixture.OPTIONS);
    fixture.write(stream.add(ZEROS_SET));
    store.pageCacheId = after;

    assertThat(reopen(store, fixture.ledger.reopened()).checks().doubts()).isEqualTo(doubts);
  }

  @Test
  void aZeroFilledValueShouldCauseNoWarningAfterACleanStop() throws IOException {
    LogFixture fixture = LogFixture.threeSegments(stream);
    fixture.write(stream.add(ZEROS_SET));
    fixture.writer.finish(0);

    assertThat(reopen(fixture.store.copy(), fixture.ledger.reopened()).recovery().report())
        .isEmpty();
  }

  @Test
  void partialWritesShouldEndAtSectorBoundaries() throws IOException {
    LogFixture fixture = LogFixture.fresh();
    fixture.write(stream.add(TestStream.select(0)));
    fixture.writer.roll(0);
    long start = stream.end();
    List<Long> ends = new ArrayList<>();
    try (Backlog backlog = new Backlog(start, 1 << 20, 4096, 1 << 20);
        BacklogReader reader = Objects.requireNonNull(backlog.openReader(start))) {
      for (int i = 0; i < 200; i++) {
        byte[] unit = stream.next();
        backlog.append(unit, 0, unit.length);
      }
      backlog.publish();
      LogWriter writer = fixture.writer.deferred;
      SectorFeed feed = new SectorFeed(reader, writer);
      while (writer.written() < stream.end()) {
        feed.writeNext(stream.end());
        ends.add(writer.position());
      }
    }

    assertThat(ends.subList(0, ends.size() - 1)).isNotEmpty().allMatch(end -> end % 512 == 0);
    assertThat(LogFixture.replayed(fixture.log, 0)).isEqualTo(stream.bytes());
  }
}
