package dev.millrace.bench;

import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.string.StringCommands;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.Scratch;
import dev.millrace.engine.protocol.RequestBuffer;
import dev.millrace.engine.protocol.RequestDecoder;
import dev.millrace.engine.protocol.RequestLimits;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures an I/O thread's work on a pipeline of 1, 16 or 64 commands: copying into the batch,
 * in-place decoding, command lookup and key hashing. Results are per command.
 */
@SuppressWarnings("NullAway.Init")
public class DecodeBenchmark extends Microbenchmark {
  private static final int SHORT = 16;
  private static final int LONG = 64;
  private static final int COMMANDS_MAX = 1024;
  private static final long VALUE_BYTES_MAX = 512L << 20;

  private final RequestBuffer buffer = new RequestBuffer();
  private final Region sets = Requests.offHeap(Requests.pipeline(Requests::set, LONG));
  private final Region gets = Requests.offHeap(Requests.pipeline(Requests::get, LONG));
  private RequestDecoder decoder;

  /** Creates the decoder. */
  @Setup
  public void prepare() {
    CommandTable commands = new CommandTable();
    // The commands are only looked up, never run.
    try (Scratch scratch = new Scratch()) {
      commands.addAll(new StringCommands(() -> VALUE_BYTES_MAX, scratch));
    }
    decoder = new RequestDecoder(commands, new RequestLimits());
  }

  private int decode(Region pipeline, int commands) {
    buffer.clear();
    decoder.reset();
    buffer.append(pipeline.address(), (int) (pipeline.bytes() / LONG * commands));
    decoder.decode(buffer, COMMANDS_MAX);
    if (buffer.count() != commands) {
      throw new IllegalStateException(buffer.count() + " commands instead of " + commands);
    }
    return buffer.count();
  }

  /** A single SET without pipelining. */
  @Benchmark
  public int set1() {
    return decode(sets, 1);
  }

  /** The time per SET in a pipeline of 16. */
  @Benchmark
  @OperationsPerInvocation(SHORT)
  public int set16() {
    return decode(sets, SHORT);
  }

  /** The time per SET in a pipeline of 64. */
  @Benchmark
  @OperationsPerInvocation(LONG)
  public int set64() {
    return decode(sets, LONG);
  }

  /** A single GET without pipelining. */
  @Benchmark
  public int get1() {
    return decode(gets, 1);
  }

  /** The time per GET in a pipeline of 16. */
  @Benchmark
  @OperationsPerInvocation(SHORT)
  public int get16() {
    return decode(gets, SHORT);
  }

  /** The time per GET in a pipeline of 64. */
  @Benchmark
  @OperationsPerInvocation(LONG)
  public int get64() {
    return decode(gets, LONG);
  }

  /** Unmaps everything. */
  @TearDown
  public void close() {
    buffer.close();
    sets.close();
    gets.close();
  }
}
