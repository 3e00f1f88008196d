package dev.millrace.bench;

import static java.util.Objects.requireNonNull;

import dev.millrace.aof.read.SegmentSource;
import dev.millrace.backlog.BacklogReader;
import dev.millrace.engine.memory.Region;
import java.io.IOException;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures locating a replica's requested offset in the backlog and in the AOF, with 64 blocks and
 * 64 segments. The baseline is a {@link TreeMap} from offset to segment.
 */
@SuppressWarnings("NullAway.Init")
public class OffsetLookupBenchmark extends Microbenchmark {
  private static final int SEGMENTS = 64;
  private static final int SEGMENT_BYTES = 1 << 20;
  private static final int PIECE_BYTES = 64 << 10;
  private static final long SEED = 20_261_123;

  private DiskStream stream;
  private final TreeMap<Long, Integer> starts = new TreeMap<>();
  private final SplittableRandom random = new SplittableRandom(SEED);
  private long end;

  /** Fills the stream. */
  @Setup
  public void fill() throws IOException {
    stream = new DiskStream((long) (SEGMENTS + 1) * SEGMENT_BYTES);
    try (Region record = Requests.offHeap(Requests.set(42))) {
      for (int segment = 0; segment < SEGMENTS; segment++) {
        long start = stream.backlog().appendedOffset();
        starts.put(start, segment);
        while (stream.backlog().appendedOffset() < start + SEGMENT_BYTES) {
          stream.append(record.address(), record.bytes());
        }
        stream.publish();
        stream.roll();
      }
    }
    stream.awaitDurable();
    end = stream.log().writtenOffset();
  }

  /** Opens and closes a backlog reader. */
  @Benchmark
  public long backlog() {
    BacklogReader reader = requireNonNull(stream.backlog().openReader(random.nextLong(end)));
    long offset = reader.offset();
    reader.close();
    return offset;
  }

  /**
   * Opens and closes an AOF transfer. This includes pinning the segments so that they are not
   * deleted.
   */
  @Benchmark
  public long log() throws IOException {
    try (SegmentSource source = transfer()) {
      return source.offset();
    }
  }

  /**
   * Opens an AOF transfer and fetches the first chunk. This includes opening and verifying the
   * segment.
   */
  @Benchmark
  public long logFirstPiece() throws IOException {
    try (SegmentSource source = transfer()) {
      return requireNonNull(source.next(PIECE_BYTES)).filePosition();
    }
  }

  private SegmentSource transfer() {
    return requireNonNull(stream.log().openTransfer(random.nextLong(end)));
  }

  /** Baseline. */
  @Benchmark
  public Map.@Nullable Entry<Long, Integer> treeMap() {
    return starts.floorEntry(random.nextLong(end));
  }

  /** Deletes everything. */
  @TearDown
  public void close() throws IOException {
    stream.close();
  }
}
