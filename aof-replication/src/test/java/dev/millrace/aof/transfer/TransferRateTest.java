package dev.millrace.aof.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.SystemEnvironment;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class TransferRateTest {
  private static final long MB = 1 << 20;
  private static final long MILLI = 1_000_000;
  private static final long LIMIT = 50 * MB;

  private final AtomicLong now = new AtomicLong();
  private final TransferRate rate =
      new TransferRate(
          new SystemEnvironment() {
            @Override
            public long nanoTime() {
              return now.get();
            }
          },
          () -> LIMIT);

  @Test
  void aTransferThatIsWokenLateShouldReachTheLimitButNotExceedIt() {
    SplittableRandom random = new SplittableRandom(1);
    long sent = 0;
    while (now.get() < 10_000 * MILLI) {
      long step = rate.step(MB, 1);
      sent += step;
      long wait = rate.charge(step);
      if (wait > 0) {
        now.addAndGet(wait + random.nextLong(80 * MILLI));
      }
    }

    assertThat(sent / 10).isBetween(LIMIT * 98 / 100, LIMIT);
  }

  @Test
  void aBurstAfterAnIdleMinuteShouldBeATenthOfASecondsWorth() {
    now.addAndGet(60_000 * MILLI);
    long step = rate.step(MB, 1);
    long sent = 0;
    while (rate.charge(step) <= 0) {
      sent += step;
    }

    assertThat(sent).isBetween(LIMIT / 10 - step, LIMIT / 10);
  }
}
