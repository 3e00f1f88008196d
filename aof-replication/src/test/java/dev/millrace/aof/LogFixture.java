package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.append.DirectWriter;
import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.start.RecoveryOptions;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.SystemEnvironment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;

/**
 * An in-memory AOF for tests. No {@code Journal} thread runs. Instead, the test itself performs
 * each write.
 */
public final class LogFixture {
  /** Refuses a lost end, so every test of a crash also shows that a master starts by itself. */
  public static final RecoveryOptions AS_MASTER = new RecoveryOptions(true, false);

  public static final LogOptions OPTIONS =
      LogOptions.DEFAULTS.withRetention(Long.MAX_VALUE, Long.MAX_VALUE);

  // Gives each startup a new seed, and therefore a new replication ID, as in production.
  static final java.util.concurrent.atomic.AtomicLong SEEDS =
      new java.util.concurrent.atomic.AtomicLong();

  public final MemoryStore store;
  public final MemoryLedger ledger;
  public final SegmentedLog log;
  public final DirectWriter writer;
  public long millis = 2_000_000;

  public LogFixture(MemoryStore store, MemoryLedger ledger, LogOptions options) throws IOException {
    this.store = store;
    this.ledger = ledger;
    this.log = open(store, ledger, withMonotonicClock(options, () -> millis), () -> millis);
    this.writer = new DirectWriter(log);
  }

  static LogOptions withMonotonicClock(LogOptions options, LongSupplier clock) {
    Environment environment =
        new SystemEnvironment() {
          @Override
          public long monotonicMillis() {
            return clock.getAsLong();
          }
        };
    return new LogOptions(
        options.name(),
        options.segmentBytes(),
        options.retentionBytes(),
        options.retentionMillis(),
        options.fsync(),
        options.basesKept(),
        environment);
  }

  public static LogFixture fresh() {
    try {
      return new LogFixture(new MemoryStore(), new MemoryLedger(List.of()), OPTIONS);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public static SegmentedLog open(MemoryStore store, MemoryLedger ledger, LogOptions options)
      throws IOException {
    return open(store, ledger, options, () -> 2_000_000);
  }

  private static SegmentedLog open(
      MemoryStore store, MemoryLedger ledger, LogOptions options, LongSupplier clockMillis)
      throws IOException {
    return SegmentedLog.open(
        options,
        AS_MASTER,
        store,
        ledger.source(),
        new RespScanner(),
        clockMillis,
        new SplittableRandom(SEEDS.incrementAndGet()));
  }

  /**
   * Creates an AOF with two sealed segments and one open segment, with a checkpoint every few
   * commands.
   */
  public static LogFixture threeSegments(TestStream stream) throws IOException {
    LogFixture fixture = fresh();
    for (int segment = 0; segment < 3; segment++) {
      if (segment > 0) {
        fixture.writer.roll(0);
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

  public void write(byte[] bytes) throws IOException {
    writer.write(ByteBuffer.wrap(bytes));
  }

  /**
   * Ends a randomized run: no pin is left, and no open file but the writer's, until it finishes.
   */
  public void finishAndAudit() throws IOException {
    assertThat(log.isPinned()).as("pins").isFalse();
    writer.sync();
    assertThat(store.openFiles()).as("open files").isEqualTo(1);
    writer.finish(0);
    assertThat(store.openFiles()).as("open files after the end").isZero();
  }

  public String lastSegment() {
    return log.segments().getLast().name().fileName();
  }

  /** The bytes that the AOF replays from the given offset. */
  public static byte[] replayed(SegmentedLog log, long from) throws IOException {
    java.io.ByteArrayOutputStream all = new java.io.ByteArrayOutputStream();
    log.replay(
        from,
        Long.MAX_VALUE,
        (offset, bytes) -> {
          if (offset != from + all.size()) {
            throw new AssertionError("a gap at " + offset);
          }
          all.writeBytes(bytes.toArray(java.lang.foreign.ValueLayout.JAVA_BYTE));
        });
    return all.toByteArray();
  }

  public static Catalog catalogOf(SegmentedLog log) {
    return log.catalog();
  }
}
