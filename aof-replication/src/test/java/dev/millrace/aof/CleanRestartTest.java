package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class CleanRestartTest {
  @Test
  void l5_aMastersNewIdShouldBeDurableBeforeItsFirstWrite() throws IOException {
    TestStream stream = new TestStream(1);
    LogFixture first = LogFixture.threeSegments(stream);
    first.writer.finish(0);
    LogFixture second =
        new LogFixture(first.store.copy(), first.ledger.reopened(), LogFixture.OPTIONS);
    second.write(stream.next());
    for (int seed = 0; seed < 20; seed++) {
      SegmentedLog log =
          LogFixture.open(
              second.store.copy(),
              second.ledger.afterPowerCut(new SplittableRandom(seed)),
              LogFixture.OPTIONS);
      assertThat(log.history().validUpTo(second.log.history().id())).isEqualTo(stream.end());
    }
  }
}
