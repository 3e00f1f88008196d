package dev.millrace.aof;

import static dev.millrace.aof.LogRecoveryTest.reopen;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.check.LogTruncation;
import dev.millrace.aof.core.SegmentInfo;
import dev.millrace.aof.integrity.LogDamagedException;
import dev.millrace.aof.start.RecoveryOptions;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the recovery of an AOF whose fsynced end is missing. */
@Tag("slow")
class LostEndTest {
  private static final RecoveryOptions ACCEPTING = new RecoveryOptions(true, true);

  private final TestStream stream = new TestStream(1);

  @Test
  void shouldLoadATruncatedAofEvenIfTheLostDataWasFsynced() throws IOException {
    LogFixture fixture = LogFixture.threeSegments(stream);
    fixture.writer.finish(0);
    String last = fixture.lastSegment();
    byte[] whole = fixture.store.get(last);
    long start = stream.end() - whole.length;
    for (boolean zeros : new boolean[] {false, true}) {
      for (int left = 0; left < whole.length; left += 7) {
        byte[] shorter = Arrays.copyOf(whole, left);
        MemoryStore store = fixture.store.copy();
        store.put(last, zeros ? Arrays.copyOf(shorter, whole.length) : shorter);
        long expected = stream.boundaryBefore(start + left);
        expectLostEnd(fixture, store, expected);
      }
    }
  }

  @Test
  void shouldLoadEarlierSegmentsWhenTheLastOnesAreMissing() throws IOException {
    LogFixture fixture = LogFixture.threeSegments(stream);
    fixture.writer.finish(0);
    List<SegmentInfo> segments = fixture.log.segments();
    MemoryStore store = fixture.store.copy();
    store.delete(segments.get(2).name().fileName());
    expectLostEnd(fixture, store.copy(), segments.get(2).range().start());
    store.delete(segments.get(1).name().fileName());
    expectLostEnd(fixture, store.copy(), segments.get(1).range().start());
    // With no segment left, startup must fail.
    store.delete(segments.get(0).name().fileName());
    assertThatThrownBy(() -> reopen(store, fixture.ledger.reopened()))
        .isInstanceOf(LogDamagedException.class)
        .hasMessageContaining("is missing");
  }

  @Test
  void shouldNeedOneTruncationIfTheSegmentBeforeAMissingOneIsCutShort() throws IOException {
    LogFixture fixture = LogFixture.threeSegments(stream);
    fixture.writer.finish(0);
    SegmentInfo middle = fixture.log.segments().get(1);
    MemoryStore store = fixture.store.copy();
    store.delete(fixture.lastSegment());
    store.put(middle.name().fileName(), Arrays.copyOf(store.get(middle.name().fileName()), 50));
    expectLostEnd(fixture, store, stream.boundaryBefore(middle.range().start() + 50));
  }

  @Test
  void shouldLoadEarlierSegmentsWhenTheLastOneIsEmptyOrZeroed() throws IOException {
    LogFixture fixture = LogFixture.threeSegments(stream);
    fixture.writer.finish(0);
    List<SegmentInfo> segments = fixture.log.segments();
    String middle = segments.get(1).name().fileName();
    byte[] whole = fixture.store.get(middle);
    for (byte[] left : List.of(Arrays.copyOf(whole, 50), zeroed(whole, 50))) {
      for (int length : new int[] {0, 100}) {
        MemoryStore store = fixture.store.copy();
        store.put(middle, left);
        store.put(segments.get(2).name().fileName(), new byte[length]);
        expectLostEnd(fixture, store, stream.boundaryBefore(segments.get(1).range().start() + 50));
      }
    }
  }

  private static byte[] zeroed(byte[] whole, int from) {
    return Arrays.copyOf(Arrays.copyOf(whole, from), whole.length);
  }

  /** A master starts only after the truncation that it names. A server with a master warns. */
  private void expectLostEnd(LogFixture fixture, MemoryStore store, long expected)
      throws IOException {
    String when = "an end at " + expected;
    MemoryStore ofMaster = store.copy();
    assertThatThrownBy(() -> reopen(ofMaster, fixture.ledger.reopened()))
        .as(when)
        .isInstanceOf(LogDamagedException.class)
        .hasMessageContaining("`millrace aof truncate /memory " + expected + "`");
    MemoryLedger truncated = fixture.ledger.reopened();
    LogTruncation.truncate(
        LogFixture.OPTIONS, ofMaster, truncated.source(), new RespScanner(), () -> 0, expected);
    assertThat(LogFixture.replayed(reopen(ofMaster, truncated.reopened()), 0))
        .isEqualTo(stream.bytes(0, expected));

    MemoryLedger ledger = fixture.ledger.reopened();
    SegmentedLog log = reopen(store, ledger.source(), ACCEPTING);
    assertThat(log.recovery().end()).as(when).isEqualTo(expected);
    assertThat(LogFixture.replayed(log, 0)).isEqualTo(stream.bytes(0, expected));
    assertThat(log.recovery().report()).anyMatch(line -> line.contains("loading the rest"));
    assertThat(log.history().validUpTo(fixture.log.history().id())).isEqualTo(expected);
    // New writes reuse the truncated offsets. They must not be checked against the old checksums.
    LogFixture next = new LogFixture(store.copy(), ledger.reopened(), LogFixture.OPTIONS);
    assertThat(next.log.recovery().report()).as(when).isEmpty();
    next.write(TestStream.select(1));
    next.writer.finish(1);
    assertThat(reopen(next.store.copy(), next.ledger.reopened()).recovery().report()).isEmpty();
  }
}
