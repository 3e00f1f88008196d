package dev.millrace.bench.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.bench.load.Load;
import dev.millrace.bench.load.Run;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Tests the pace of the calm load. */
class CalmLoadTest {
  private static final int BATCH = 100;

  private long operations;

  @Test
  void aCalmLoadShouldLastItsTimeAndStayWithinItsRate() throws Exception {
    CalmLoad calm = CommandLine.populateCommand(new CalmLoad(), "--calm-rate", "500");
    long start = System.nanoTime();

    calm.run(new InstantLoad(), 1);

    assertThat(System.nanoTime() - start).isGreaterThanOrEqualTo(1_000_000_000);
    assertThat(operations).isBetween(1L, 500L + BATCH);
  }

  private final class InstantLoad implements Load {
    @Override
    public Run run(long nanosMax, long requestsMax) {
      long requests = Math.ceilDiv(requestsMax, BATCH) * BATCH;
      operations += requests;
      return new Run(requests, 0, 0);
    }

    @Override
    public String title() {
      return "instant";
    }

    @Override
    public void close() {}
  }
}
