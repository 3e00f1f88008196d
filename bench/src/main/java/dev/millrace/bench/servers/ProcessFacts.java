package dev.millrace.bench.servers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Reads a process's memory usage and CPU time, including that of exited threads, from {@code /proc}
 * (proc_pid_stat(5), proc_pid_status(5)).
 *
 * <p>Immutable and thread-safe.
 */
public final class ProcessFacts {
  // Indexes of fields in /proc/PID/stat. Parsing starts at field 3, because field 2 (the process
  // name) may contain spaces. Each index is therefore the field number minus 3.
  private static final int USER_TICKS = 14 - 3;
  private static final int SYSTEM_TICKS = 15 - 3;
  private static final int CHILDREN_USER_TICKS = 16 - 3;
  private static final int CHILDREN_SYSTEM_TICKS = 17 - 3;
  private static final long MICROS_PER_SECOND = 1_000_000;

  private final long pid;
  private final Path directory;
  private final long ticksPerSecond;

  public ProcessFacts(long pid) throws IOException {
    this.pid = pid;
    this.directory = Path.of("/proc", Long.toString(pid));
    this.ticksPerSecond = Long.parseLong(Programs.output(new ProcessBuilder("getconf", "CLK_TCK")));
  }

  public long pid() {
    return pid;
  }

  /**
   * User plus system time so far, in microseconds. The resolution is a clock tick, usually 10 ms.
   */
  public long cpuMicros() throws IOException {
    return micros(USER_TICKS, SYSTEM_TICKS);
  }

  /** User plus system time of child processes that have exited. */
  public long endedChildrenMicros() throws IOException {
    return micros(CHILDREN_USER_TICKS, CHILDREN_SYSTEM_TICKS);
  }

  /** The CPU time of the process and of its children, whether they have exited or not. */
  public long cpuMicrosWithChildren() throws IOException {
    long ended;
    Duration running;
    // A child that exits between two readings would be counted twice or not at all.
    do {
      ended = endedChildrenMicros();
      running =
          ProcessHandle.of(pid).stream()
              .flatMap(ProcessHandle::children)
              .flatMap(child -> child.info().totalCpuDuration().stream())
              .reduce(Duration.ZERO, Duration::plus);
    } while (ended != endedChildrenMicros());
    return cpuMicros() + ended + TimeUnit.MICROSECONDS.convert(running);
  }

  private long micros(int userField, int systemField) throws IOException {
    String stat = Files.readString(directory.resolve("stat"));
    List<String> fields = List.of(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1));
    long ticks = Long.parseLong(fields.get(userField)) + Long.parseLong(fields.get(systemField));
    return ticks * MICROS_PER_SECOND / ticksPerSecond;
  }

  /**
   * Bytes written to disk by the process and its exited children (proc_pid_io(5)). A page is
   * counted when it is dirtied; writes to tmpfs are not counted.
   */
  public long diskWriteBytes() throws IOException {
    return Long.parseLong(field(directory.resolve("io"), "write_bytes:"));
  }

  /** The part of {@link #diskWriteBytes} that was deleted before it reached the disk. */
  public long cancelledWriteBytes() throws IOException {
    return Long.parseLong(field(directory.resolve("io"), "cancelled_write_bytes:"));
  }

  /** Resident memory in bytes. */
  public long residentBytes() throws IOException {
    return kilobytes(directory.resolve("status"), "VmRSS:") << 10;
  }

  /** Peak resident memory since startup or {@link #resetResidentPeak}, in bytes. */
  public long residentPeakBytes() throws IOException {
    return kilobytes(directory.resolve("status"), "VmHWM:") << 10;
  }

  /** Resets the peak to the current resident memory (proc_pid_clear_refs(5)). */
  public void resetResidentPeak() throws IOException {
    Files.writeString(directory.resolve("clear_refs"), "5");
  }

  /**
   * The total {@code Pss} of the process and its children in bytes, which counts shared pages once.
   * The kernel walks every page to compute it, so call it sparingly.
   */
  public long bytesWithChildren() throws IOException {
    long sum = kilobytes(directory.resolve("smaps_rollup"), "Pss:");
    for (ProcessHandle child :
        ProcessHandle.of(pid).stream().flatMap(ProcessHandle::children).toList()) {
      try {
        sum += kilobytes(Path.of("/proc", Long.toString(child.pid()), "smaps_rollup"), "Pss:");
      } catch (IOException e) {
        // The child has exited since it was listed.
      }
    }
    return sum << 10;
  }

  private static long kilobytes(Path file, String field) throws IOException {
    return Long.parseLong(field(file, field).replace(" kB", ""));
  }

  private static String field(Path file, String field) throws IOException {
    for (String line : Files.readAllLines(file)) {
      if (line.startsWith(field)) {
        return line.substring(field.length()).strip();
      }
    }
    throw new IOException("no " + field + " in " + file);
  }
}
