package dev.millrace.bench;

import dev.millrace.bench.servers.PlainClient;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.stream.StreamDecoder;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.recovery.PastDataset;
import dev.millrace.engine.recovery.stream.UnitScanner;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.infra.Blackhole;

/** Measures the two ways in which tools walk the bytes of a segment. Results are per command. */
@OperationsPerInvocation(SegmentReadBenchmark.COMMANDS)
@SuppressWarnings("NullAway.Init")
public class SegmentReadBenchmark extends Microbenchmark {
  static final int COMMANDS = 1 << 16;

  @Param({"16", "1000"})
  public int valueBytes;

  private final Arena arena = Arena.ofShared();
  private MemorySegment segment;
  private PastDataset table;
  private StreamDecoder decoder;

  /** Encodes the segment. */
  @Setup
  public void encode() {
    String value = "v".repeat(valueBytes);
    byte[] bytes =
        Requests.pipeline(
            key ->
                PlainClient.command("SET", Requests.key(key), value)
                    .getBytes(StandardCharsets.US_ASCII),
            COMMANDS);
    segment = arena.allocateFrom(ValueLayout.JAVA_BYTE, bytes);
    table = new PastDataset(new Config(), _ -> _ -> {}, EvictionPolicy.NOEVICTION);
    decoder = new StreamDecoder(table.commands());
  }

  /** Finds the boundaries, as {@code history} and the backup do. */
  @Benchmark
  public long frame() {
    return new UnitScanner().wholeUnitsEnd(segment);
  }

  /** Also looks up each command, as {@code aof top} and {@code restore} do. */
  @Benchmark
  public long decode(Blackhole sink) throws IOException {
    return decoder.decodeInPlace(segment, request -> sink.consume(request.keyHash()));
  }

  /** Frees the segment. */
  @TearDown
  public void close() {
    decoder.close();
    table.close();
    arena.close();
  }
}
