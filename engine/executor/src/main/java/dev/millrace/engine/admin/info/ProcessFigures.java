package dev.millrace.engine.admin.info;

import dev.millrace.backlog.SystemCall;
import dev.millrace.engine.memory.Memory;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Reads the CPU time of the process, its children or the calling thread with getrusage(2).
 *
 * <p>The first five 64-bit words of {@code struct rusage} are used: user time (seconds,
 * microseconds), system time (seconds, microseconds), and the peak resident size in kilobytes.
 */
public final class ProcessFigures {
  private static final long RUSAGE_BYTES = 256;
  private static final SystemCall GETRUSAGE = SystemCall.returningInt("getrusage");

  /** The {@code who} argument of getrusage(2). */
  public enum Who {
    PROCESS(0),
    CHILDREN(-1),
    THREAD(1);

    private final int code;

    Who(int code) {
      this.code = code;
    }
  }

  /**
   * One sample of resource usage.
   *
   * @param residentPeakBytes peak resident set size of the process
   */
  public record Usage(long userMicros, long systemMicros, long residentPeakBytes) {}

  private ProcessFigures() {}

  public static Usage of(Who who) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment usage = arena.allocate(RUSAGE_BYTES, Long.BYTES);
      if (GETRUSAGE.call(who.code, usage.address()) != 0) {
        return new Usage(0, 0, 0);
      }
      return new Usage(micros(usage, 0), micros(usage, 2), word(usage, 4) * 1024);
    }
  }

  private static long micros(MemorySegment usage, int word) {
    return word(usage, word) * 1_000_000 + word(usage, word + 1);
  }

  private static long word(MemorySegment usage, int index) {
    return Memory.rawLong(usage.address() + (long) Long.BYTES * index);
  }
}
