package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.append.DirectWriter;
import dev.millrace.aof.start.LogCut;
import dev.millrace.backlog.DivergencePoint;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class BoundaryScanTest {
  private static final int MB = 1 << 20;

  private final TestStream stream = new TestStream(1);
  private final LogFixture fixture = LogFixture.fresh();

  /** Writes transactions of several buffers each. */
  private void writeUpTo(long end) throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    while (stream.end() < end) {
      ByteArrayOutputStream unit = new ByteArrayOutputStream();
      unit.writeBytes(TestStream.command("MULTI"));
      for (int i = 0; i < 3; i++) {
        unit.writeBytes(TestStream.command("SET", "k", "v".repeat(50_000)));
      }
      unit.writeBytes(TestStream.command("EXEC"));
      all.writeBytes(stream.add(unit.toByteArray()));
      all.writeBytes(stream.next());
    }
    fixture.write(all.toByteArray());
  }

  /** Checks the result of a scan, and returns how many bytes it has read. */
  private long scanTo(long offset) throws IOException {
    long before = fixture.store.bytesRead;
    assertThat(fixture.log.lastBoundary(new RespScanner(), offset))
        .as("the boundary before %d", offset)
        .isEqualTo(stream.boundaryBefore(offset));
    return fixture.store.bytesRead - before;
  }

  @Test
  void l5_theResultShouldNotDependOnEarlierScans() throws IOException {
    writeUpTo(1000);
    fixture.writer.roll(0);
    writeUpTo(3 * MB);
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < 20; i++) {
      long offset = random.nextLong(stream.end());
      scanTo(offset);
      scanTo(stream.boundaryBefore(offset));
    }
    scanTo(stream.end());
  }

  @Test
  void aScanShouldStartAtABoundaryThatAnEarlierOneHasPassed() throws IOException {
    writeUpTo(4 * MB);

    assertThat(scanTo(4 * MB)).isEqualTo(4 * MB);
    assertThat(scanTo(3 * MB + 1000)).isLessThan(MB);
  }

  @Test
  void aScanShouldStartAtTheJournalsLastCheckpoint() throws IOException {
    writeUpTo(MB);
    long checkpoint = stream.end();
    fixture.writer.checkpoint(0);
    writeUpTo(2 * MB);
    fixture.writer.roll(0);

    assertThat(scanTo(checkpoint + 1000)).isEqualTo(1000);
  }

  @Test
  void l5_aRollbackShouldForgetTheBoundariesOfDiscardedWrites() throws IOException {
    writeUpTo(1000);
    long fork = stream.end();
    fixture.write(TestStream.command("SET", "discarded", "v"));
    fixture.writer.finish(0);
    fixture.log.catalog().endAppending();
    try (LogCut cut =
        fixture.log.prepareCut(new DivergencePoint(fixture.log.history().id(), fork))) {
      cut.rollBack();
    }
    byte[] longer = stream.add(TestStream.command("SET", "kept", "v".repeat(100)));
    new DirectWriter(fixture.log).write(ByteBuffer.wrap(longer));

    for (long offset = fork; offset <= stream.end(); offset++) {
      scanTo(offset);
    }
  }
}
