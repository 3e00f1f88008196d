package dev.millrace.engine.testing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.SystemCall;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/** Lowers a soft limit of a running process, until it is closed. */
public final class ResourceLimit implements AutoCloseable {
  private static final SystemCall PRLIMIT = SystemCall.returningInt("prlimit");
  private static final int RLIMIT_NOFILE = 7;
  private static final int RLIMIT_AS = 9;

  private final long process;
  private final int resource;
  private final long before;

  private ResourceLimit(long process, int resource, long value) {
    this.process = process;
    this.resource = resource;
    before = replace(value);
  }

  public static ResourceLimit ofAddressSpace(long process, long bytes) {
    return new ResourceLimit(process, RLIMIT_AS, bytes);
  }

  /** The process keeps its file descriptors, but gets no new one. */
  public static ResourceLimit noMoreDescriptors(long process) {
    // Not 0, for which dup and poll report an invalid argument.
    return new ResourceLimit(process, RLIMIT_NOFILE, 3);
  }

  private long replace(long value) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment softAndHard = arena.allocate(ValueLayout.JAVA_LONG, 2);
      assertThat(PRLIMIT.call(process, resource, 0, softAndHard.address(), 0, 0)).isZero();
      long replaced = softAndHard.get(ValueLayout.JAVA_LONG, 0);
      softAndHard.set(ValueLayout.JAVA_LONG, 0, value);
      assertThat(PRLIMIT.call(process, resource, softAndHard.address(), 0, 0, 0)).isZero();
      return replaced;
    }
  }

  @Override
  public void close() {
    replace(before);
  }
}
