package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.append.DirectWriter;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.core.Recovery;
import dev.millrace.aof.directory.TemporaryNames;
import dev.millrace.aof.files.DiskFullException;
import dev.millrace.aof.integrity.LogDamagedException;
import dev.millrace.aof.ledger.LedgerFiles;
import dev.millrace.aof.ledger.LedgerState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Simulates a power failure before every disk operation. Each failure is simulated several times,
 * and each time loses a different part of the data that was not yet fsynced. Recovery must succeed
 * without manual repair. The recovered AOF must hold all durable data, and only bytes that were
 * written.
 */
@Execution(ExecutionMode.CONCURRENT)
class PowerCutTest {
  private static final int CUTS_PER_OPERATION = 8;
  private static final int BASE_BYTES = 600;
  private static final int OTHER_BASE_BYTES = 700;

  private record State(MemoryStore store, MemoryLedger ledger, long durable, String when) {}

  @ParameterizedTest
  @ValueSource(longs = 0)
  @Tag("slow")
  void shouldRecoverAllDurableDataAfterAnyPowerFailure(long seed) throws IOException {
    cutPowerEverywhere(seed);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  @Tag("long")
  void additionalRandomRunsShouldRecoverAllDurableData(long seed) throws IOException {
    cutPowerEverywhere(seed);
  }

  @Test
  void startupShouldPersistDataThatAFailedFsyncLeftInThePageCache() throws IOException {
    TestStream units = new TestStream(1);
    LogFixture fixture = LogFixture.fresh();
    fixture.write(units.add(TestStream.select(0)));
    fixture.writer.sync();
    fixture.write(units.next());
    fixture.store.syncHitsEnospc = name -> true;
    assertThatThrownBy(fixture.writer::sync).isInstanceOf(DiskFullException.class);
    fixture.store.syncHitsEnospc = name -> false;
    // The fsync failed, but the data is still in the page cache, so the file looks complete.
    SegmentedLog found =
        LogFixture.open(fixture.store, fixture.ledger.reopened(), LogFixture.OPTIONS);
    assertThat(LogFixture.replayed(found, 0)).isEqualTo(units.bytes());
    MemoryStore left = fixture.store.afterPowerCut(new SplittableRandom(1));
    SegmentedLog again = LogFixture.open(left, fixture.ledger.reopened(), LogFixture.OPTIONS);
    assertThat(LogFixture.replayed(again, 0)).isEqualTo(units.bytes());
  }

  private void cutPowerEverywhere(long seed) throws IOException {
    List<String> cuts = new ArrayList<>();
    for (Syncing syncing : Syncing.values()) {
      List<State> states = statesOf(seed, syncing);
      assertThat(states).hasSizeGreaterThan(500);
      for (State state : states) {
        cuts.add(state.when());
        check(state, seed);
      }
    }
    assertThat(cuts).anyMatch(when -> when.startsWith("rename " + TemporaryNames.COMPRESSING));
  }

  /**
   * How soon the test fsyncs and seals segments. The AOF writer only requests these steps, and the
   * test performs them.
   */
  private enum Syncing {
    AT_ONCE,
    /** Fsyncs lag behind the writer, often by several segments, as on a slow disk. */
    LATE
  }

  private TestStream stream = new TestStream(0);

  private List<State> statesOf(long seed, Syncing syncing) throws IOException {
    stream = new TestStream(seed);
    SplittableRandom random = new SplittableRandom(seed);
    List<State> states = new ArrayList<>();
    MemoryStore store = new MemoryStore();
    MemoryLedger ledger = new MemoryLedger(List.of());
    long[] durable = {0};
    store.observer =
        operation -> {
          for (int i = 0; i < CUTS_PER_OPERATION; i++) {
            states.add(
                new State(
                    store.afterPowerCut(random),
                    ledger.afterPowerCut(random),
                    durable[0],
                    operation + ", cut " + i));
          }
        };
    LogFixture fixture = new LogFixture(store, ledger, LogFixture.OPTIONS);
    fixture.write(stream.add(TestStream.select(0)));
    for (int i = 0; i < 60; i++) {
      fixture.write(i % 6 == 3 ? stream.nextLong() : stream.next());
      if (syncing == Syncing.LATE && random.nextInt(4) > 0) {
        requestOnly(fixture, random.nextInt(5));
        continue;
      }
      int chance = random.nextInt(12);
      if (chance < 3) {
        fixture.writer.sync();
        durable[0] = fixture.log.durableOffset();
      }
      if (chance == 3 || chance == 0) {
        fixture.writer.checkpoint(0);
      }
      if (chance == 4) {
        fixture.writer.roll(0);
        durable[0] = fixture.log.durableOffset();
        if (random.nextBoolean()) {
          adoptBase(fixture, BASE_BYTES);
          // Take another base snapshot at the same offset. It replaces the one just taken.
          adoptBase(fixture, OTHER_BASE_BYTES);
        }
        fixture.write(stream.add(TestStream.select(0)));
      }
      fixture.log.compression().compressNext(bytes -> true);
    }
    fixture.finishAndAudit();
    return states;
  }

  private void requestOnly(LogFixture fixture, int chance) throws IOException {
    DirectWriter writer = fixture.writer;
    switch (chance) {
      case 0 -> writer.requestSync();
      case 1 -> writer.requestCheckpoint(0);
      case 2 -> {
        writer.requestRoll(0);
        fixture.write(stream.add(TestStream.select(0)));
      }
      default -> {}
    }
  }

  private void adoptBase(LogFixture fixture, int bytes) throws IOException {
    BaseDraft draft = fixture.log.drafts().newBase(stream.end(), 0);
    draft.write(ByteBuffer.wrap(new byte[bytes]));
    draft.adopt();
  }

  private void check(State state, long seed) throws IOException {
    String when = "seed " + seed + ", before " + state.when();
    SegmentedLog log;
    try {
      log = LogFixture.open(state.store(), state.ledger(), LogFixture.OPTIONS);
    } catch (IOException | RuntimeException e) {
      throw new AssertionError(when, e);
    }
    Recovery recovery = log.recovery();
    assertThat(recovery.end()).as(when).isGreaterThanOrEqualTo(state.durable());
    assertThat(log.checks().doubts()).as(when).isZero();
    assertThat(stream.isBoundary(recovery.end())).as(when).isTrue();
    long from = recovery.replayFrom();
    assertThat(LogFixture.replayed(log, from))
        .as(when)
        .isEqualTo(stream.bytes(from, recovery.end()));
    assertThat(LogFixture.replayed(log, 0)).as(when).isEqualTo(stream.bytes(0, recovery.end()));
    if (recovery.base() != null) {
      assertThat(recovery.base().bytes()).as(when).isIn((long) BASE_BYTES, (long) OTHER_BASE_BYTES);
    }
    assertThat(state.store().openFiles()).as("%s: open files", when).isZero();
    // Recovery fsyncs its result, so an immediate second power cut changes nothing.
    MemoryStore again = state.store().afterPowerCut(new SplittableRandom(seed));
    MemoryLedger ledger = state.ledger().afterPowerCut(new SplittableRandom(seed));
    SegmentedLog second = LogFixture.open(again, ledger.reopened(), LogFixture.OPTIONS);
    assertThat(second.recovery().end()).as(when).isEqualTo(recovery.end());
    assertThat(second.recovery().cutBytes()).as(when).isZero();
    checkWritesAfterRecovery(again, ledger.reopened(), from, when, seed);
  }

  /** Checks that writes after recovery survive and do not conflict with stale ledger records. */
  private void checkWritesAfterRecovery(
      MemoryStore store, MemoryLedger ledger, long from, String when, long seed)
      throws IOException {
    LogFixture fixture = new LogFixture(store, ledger, LogFixture.OPTIONS);
    byte[] before = LogFixture.replayed(fixture.log, from);
    TestStream more = new TestStream(seed + 100);
    fixture.write(more.add(TestStream.select(0)));
    for (int i = 0; i < 12; i++) {
      fixture.write(more.next());
    }
    fixture.writer.sync();
    SplittableRandom random = new SplittableRandom(seed);
    MemoryLedger left = ledger.afterPowerCut(random);
    try {
      SegmentedLog log = LogFixture.open(store.afterPowerCut(random), left, LogFixture.OPTIONS);
      byte[] after = LogFixture.replayed(log, from);
      byte[] expected = Arrays.copyOf(before, before.length + (int) more.end());
      System.arraycopy(more.bytes(), 0, expected, before.length, (int) more.end());
      assertThat(Arrays.equals(after, expected)).as(when).isTrue();
    } catch (LogDamagedException e) {
      throw new AssertionError("in its second life: " + when, e);
    }
  }

  @Test
  void l5_aNewAofShouldNotInheritTheIdOfADeletedOneAfterAPowerCut() throws IOException {
    LogFixture deleted = LogFixture.fresh();
    MemoryStore store = new MemoryStore();
    store.create(LedgerFiles.DIRECTORY).close();
    LogFixture fresh = new LogFixture(store, deleted.ledger.reopened(), LogFixture.OPTIONS);

    for (int seed = 0; seed < 10; seed++) {
      assertThat(
              LedgerState.of(fresh.ledger.afterPowerCut(new SplittableRandom(seed)).all())
                  .history())
          .isNotEqualTo(LedgerState.of(deleted.ledger.all()).history());
    }
  }
}
