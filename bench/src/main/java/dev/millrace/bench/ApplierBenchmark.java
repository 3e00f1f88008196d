package dev.millrace.bench;

import static dev.millrace.bench.servers.PlainClient.command;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.recovery.PastDataset;
import dev.millrace.engine.recovery.ReplayTimes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures the applier of replicas and restarts on random keys, without sockets or files. Another
 * thread decodes. Results are per write.
 */
@Warmup(iterations = 4, time = 1)
@Measurement(iterations = 4, time = 1)
@OperationsPerInvocation(ApplierBenchmark.WRITES)
@SuppressWarnings("NullAway.Init")
public class ApplierBenchmark extends Microbenchmark {

  static final int WRITES = 1 << 20;

  @Param({"SET", "HSET", "ZADD", "MULTI"})
  public String workload;

  @Param("1000000")
  public int keys;

  // Two streams take turns, because repeating a ZADD would change nothing.
  private final MemorySegment[] streams = new MemorySegment[2];
  private final Arena arena = Arena.ofShared();
  private int turn;
  private PastDataset dataset;

  /** Encodes the streams. */
  @Setup
  public void encode() {
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < streams.length; i++) {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      for (int write = 0; write < WRITES; write += workload.equals("MULTI") ? 2 : 1) {
        bytes.writeBytes(unit(random).getBytes(StandardCharsets.US_ASCII));
      }
      streams[i] = arena.allocateFrom(ValueLayout.JAVA_BYTE, bytes.toByteArray());
    }
    dataset = new PastDataset(new Config(), _ -> _ -> {}, EvictionPolicy.NOEVICTION);
  }

  private String unit(SplittableRandom random) {
    String key = "key:" + random.nextInt(keys);
    return switch (workload) {
      case "SET" -> command("SET", key, "v".repeat(Requests.VALUE_BYTES));
      case "HSET" -> command("HSET", key, "f" + random.nextInt(8), "value");
      case "ZADD" -> command("ZADD", "scores", Integer.toString(random.nextInt()), key);
      case "MULTI" ->
          command("MULTI")
              + command("INCR", key)
              + command("PEXPIREAT", key, "4000000000000")
              + command("EXEC");
      default -> throw new IllegalArgumentException(workload);
    };
  }

  /** Applies one stream. */
  @Benchmark
  public void apply() throws IOException {
    MemorySegment stream = streams[turn++ % streams.length];
    dataset.load(null, _ -> true, ReplayTimes.NONE, target -> target.replay(0, stream));
  }

  /** Frees the dataset and the streams. */
  @TearDown
  public void close() {
    dataset.close();
    arena.close();
  }
}
