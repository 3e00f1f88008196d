package dev.millrace.engine.simulation.disk;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** Simulates the latency and the failures of disk operations. */
public final class Device {
  private static final long HUNG_POLL_NANOS = 5_000_000;

  /** The kinds of operation, with the longest time that each takes on a healthy disk. */
  public enum Operation {
    READ(20_000),
    WRITE(100_000),
    FSYNC(2_000_000),
    CREATE(100_000),
    RENAME(100_000),
    DELETE(100_000);

    private final long nanosMax;

    Operation(long nanosMax) {
      this.nanosMax = nanosMax;
    }
  }

  private final RandomGenerator random;
  private final LongConsumer sleepNanos;
  private final Map<Operation, Supplier<IOException>> failing = new EnumMap<>(Operation.class);
  private final Map<Operation, Duration> delays = new EnumMap<>(Operation.class);
  private final Map<Operation, Long> counts = new EnumMap<>(Operation.class);
  private int slowdown = 1;
  private boolean hasDescriptors = true;
  private long changesUntilHang = Long.MAX_VALUE;

  /**
   * Creates a healthy device. It calls {@code sleepNanos} to simulate the latency of each
   * operation.
   */
  public Device(RandomGenerator random, LongConsumer sleepNanos) {
    this.random = random;
    this.sleepNanos = sleepNanos;
  }

  /** Multiplies the latency of every operation by {@code factor}. */
  public void slowDown(int factor) {
    slowdown = factor;
  }

  /** Adds a fixed time to every fsync. */
  public void delayFsyncs(Duration delay) {
    delay(Operation.FSYNC, delay);
  }

  /** Adds a fixed time to every operation of this kind. */
  public void delay(Operation operation, Duration delay) {
    delays.put(operation, delay);
  }

  /** How many operations of this kind have begun. */
  public long count(Operation operation) {
    return counts.getOrDefault(operation, 0L);
  }

  /** Makes operations of this kind fail with EIO. */
  public void fail(Operation operation) {
    fail(operation, () -> new IOException("Input/output error"));
  }

  /** Makes every such operation fail with this error. */
  public void fail(Operation operation, Supplier<IOException> error) {
    failing.put(operation, error);
  }

  /** Makes every attempt to open a file or a directory fail with EMFILE. */
  public void exhaustDescriptors() {
    hasDescriptors = false;
  }

  void open(Path path) throws IOException {
    if (!hasDescriptors) {
      throw new FileSystemException(path.toString(), null, "Too many open files");
    }
  }

  /** Decides at random whether a failed fsync discards the dirty pages, as Linux usually does. */
  boolean dropsPages() {
    return random.nextInt(4) > 0;
  }

  /**
   * Makes the disk hang after the given number of further operations. Reads are not counted, and
   * never hang.
   */
  public void hangAfter(int changes) {
    changesUntilHang = changes;
  }

  /** Whether an operation is blocked by {@link #hangAfter}. */
  public boolean isHung() {
    return changesUntilHang < 0;
  }

  /** Whether operations neither hang nor are delayed. They may fail. */
  public boolean isPrompt() {
    return !isHung() && slowdown == 1 && delays.isEmpty();
  }

  /** Clears all faults. */
  public void repair() {
    failing.clear();
    hasDescriptors = true;
    slowdown = 1;
    delays.clear();
    changesUntilHang = Long.MAX_VALUE;
  }

  /** Simulates the latency and faults of an operation. Called before the operation takes effect. */
  void perform(Operation operation) throws IOException {
    counts.merge(operation, 1L, Long::sum);
    if (operation != Operation.READ) {
      changesUntilHang--;
      while (isHung()) {
        sleepNanos.accept(HUNG_POLL_NANOS);
      }
    }
    long delayNanos = delays.getOrDefault(operation, Duration.ZERO).toNanos();
    sleepNanos.accept(delayNanos + random.nextLong(1, operation.nanosMax * slowdown));
    Supplier<IOException> error = failing.get(operation);
    if (error != null) {
      throw error.get();
    }
  }
}
