package dev.millrace.aof.retention;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.LogFixture;
import dev.millrace.aof.TestStream;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Works out from docs/reference/retention.md which segments must remain, and replays them. */
class RetentionModelTest {
  private record Closed(long end, long millis) {}

  private final SplittableRandom random = new SplittableRandom(Long.getLong("millrace.seed", 1));
  private final TestStream stream = new TestStream(1);
  private final LogFixture fixture = LogFixture.fresh();
  private final Deque<Closed> segments = new ArrayDeque<>();
  private final Claim[] replicas = {Claim.connectedAt(0), Claim.connectedAt(0)};
  private long changeReader;
  private long newestBase;
  private long first;

  @ParameterizedTest
  @CsvSource({"1000, 1000000", "1000000, 20000", "1000, 20000"})
  void aSegmentShouldRemainUntilALimitIsExceededAndNoReaderNeedsIt(long size, long millis)
      throws IOException {
    fixture.log.configure(fixture.log.options().withRetention(size, millis));
    for (int step = 0; step < 500; step++) {
      moveAReader();
      writeASegment();
      fixture.millis += 1000L * random.nextInt(3);
      fixture.log.retention().retire();

      while (!segments.isEmpty()
          && segments.getFirst().end <= neededFrom(size)
          && (stream.end() - first > size
              || fixture.millis - segments.getFirst().millis >= millis)) {
        first = segments.removeFirst().end;
      }
      assertThat(fixture.log.held().start()).as("step %d", step).isEqualTo(first);
      assertThat(LogFixture.replayed(fixture.log, first))
          .isEqualTo(stream.bytes(first, stream.end()));
    }
    assertThat(first).isPositive();
    fixture.finishAndAudit();
  }

  private long neededFrom(long size) {
    long needed = Math.min(newestBase, changeReader);
    for (Claim replica : replicas) {
      if (replica.isConnected() || stream.end() - replica.disconnectedOffset() <= size) {
        needed = Math.min(needed, replica.offset());
      }
    }
    return needed;
  }

  private void moveAReader() {
    long offset = Math.max(first, stream.end() - random.nextInt(2));
    int replica = random.nextInt(replicas.length);
    switch (random.nextInt(12)) {
      case 0 -> changeReader = offset;
      case 1, 2 -> replicas[replica] = Claim.connectedAt(offset);
      case 3 -> replicas[replica] = new Claim(random.nextLong(first, offset + 1), stream.end());
      default -> {}
    }
    fixture.log.retention().keepFor(changeReader);
    fixture.log.retention().claim(List.of(replicas));
  }

  private void writeASegment() throws IOException {
    fixture.write(stream.add(TestStream.command("SET", "k", "v".repeat(random.nextInt(50)))));
    fixture.writer.roll(0);
    segments.add(new Closed(stream.end(), fixture.millis));
    if (random.nextInt(10) == 0) {
      newestBase = stream.end();
      RetentionTest.adoptBase(fixture, newestBase);
    }
  }
}
