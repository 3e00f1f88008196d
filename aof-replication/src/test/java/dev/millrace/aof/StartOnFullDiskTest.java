package dev.millrace.aof;

import static dev.millrace.aof.LogRecoveryTest.MANIFEST;
import static dev.millrace.aof.LogRecoveryTest.crashDuring;
import static dev.millrace.aof.LogRecoveryTest.manifestOf;
import static dev.millrace.aof.LogRecoveryTest.reopen;
import static dev.millrace.aof.LogRecoveryTest.sealWithoutSuccessor;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.start.RecoveryOptions;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests opening an AOF on a volume that has no space for the writes done at startup. */
class StartOnFullDiskTest {
  private final TestStream stream = new TestStream(1);

  @Test
  void shouldOpenOnAFullDiskAfterACrashAtAnyStep() throws IOException {
    assertOpensOnFullDisk(new MemoryStore(), new MemoryLedger(List.of()));
    for (String step : List.of("sealed", "create stream", "sync directory", "rename temp_")) {
      LogFixture fixture = LogFixture.threeSegments(stream);
      String last = fixture.lastSegment();
      assertOpensOnFullDisk(fixture.store.copy(), fixture.ledger.reopened());
      if (step.equals("sealed")) {
        sealWithoutSuccessor(fixture);
      } else {
        crashDuring(fixture, step);
      }
      assertOpensOnFullDisk(fixture.store.copy(), fixture.ledger.reopened());
      byte[] torn = fixture.store.get(last);
      fixture.store.put(last, Arrays.copyOf(torn, torn.length - 1));
      // That may cut into fsynced data, which a master refuses.
      assertOpensOnFullDisk(
          fixture.store.copy(), fixture.ledger.reopened(), new RecoveryOptions(true, true));
    }
  }

  @Test
  void l2_recoveredDataShouldSurviveAPowerFailure() throws IOException {
    LogFixture killed = LogFixture.threeSegments(stream);
    killed.write(stream.next());
    killed.store.setCapacity(killed.store.used());

    assertThat(reopen(killed.store, killed.ledger.reopened()).durableOffset())
        .isEqualTo(stream.end());
    for (int seed = 0; seed < 10; seed++) {
      MemoryStore left = killed.store.afterPowerCut(new SplittableRandom(seed));
      assertThat(reopen(left, killed.ledger.reopened()).recovery().end()).isEqualTo(stream.end());
    }
  }

  private static void assertOpensOnFullDisk(MemoryStore store, MemoryLedger first)
      throws IOException {
    assertOpensOnFullDisk(store, first, LogFixture.AS_MASTER);
  }

  /**
   * Checks that two startups in a row succeed on a full disk, and that writes work again once space
   * is available.
   */
  private static void assertOpensOnFullDisk(
      MemoryStore store, MemoryLedger first, RecoveryOptions terms) throws IOException {
    MemoryLedger ledger = first;
    // Startup deletes a leftover temporary manifest, which frees disk space. Delete that file now,
    // so that the disk stays full.
    store.delete("temp_" + MANIFEST);
    store.setCapacity(store.used() + 1);
    long end = -1;
    for (int start = 0; start < 2; start++) {
      ledger.full = true;
      SegmentedLog log = reopen(store, ledger.source(), terms);
      assertThat(end).isIn(-1L, log.recovery().end());
      end = log.recovery().end();
      ledger = ledger.reopened();
    }
    store.setCapacity(Long.MAX_VALUE);
    LogFixture fixture = new LogFixture(store, ledger, LogFixture.OPTIONS);
    fixture.write(TestStream.select(1));
    fixture.writer.finish(1);
    assertThat(manifestOf(store).segments()).hasSameSizeAs(fixture.log.segments());
    assertThat(reopen(store, ledger.reopened()).recovery().report()).isEmpty();
  }
}
