package dev.millrace.tools.terminal;

import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * A step of a tool that may take long. The {@link StatusLine} shows it until it is closed. A
 * process has one terminal, so it has one list of these.
 *
 * <p>Threads: any.
 */
public final class Work implements AutoCloseable {
  private static final Deque<Work> OPEN = new ConcurrentLinkedDeque<>();
  private static final long ESTIMATE_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long SECONDS_SHOWN_MAX = 120;

  private final String activity;
  private volatile long total;
  private final LongSupplier position;
  private final AtomicLong advanced = new AtomicLong();
  private final long startNanos = System.nanoTime();

  private Work(String activity, long total, LongSupplier position) {
    this.activity = activity;
    this.total = total;
    this.position = position;
  }

  /**
   * Begins a step that reports by {@link #advance}.
   *
   * @param activity a few words, such as "verifying checksums"
   * @param total an estimate in any unit; 0 if it is unknown
   */
  public static Work begin(String activity, long total) {
    return begin(activity, total, () -> 0);
  }

  /** Begins a step whose position another thread may read. */
  public static Work begin(String activity, long total, LongSupplier position) {
    Work work = new Work(activity, total, position);
    OPEN.addLast(work);
    return work;
  }

  /** Adds to what is done. */
  public void advance(long units) {
    advanced.addAndGet(units);
  }

  /** Replaces what is done, and the total. */
  public void update(long done, long newTotal) {
    advanced.set(done);
    total = newTotal;
  }

  /** Empty if nothing is being done. */
  static String describeNewest(long nowNanos) {
    Work newest = OPEN.peekLast();
    return newest == null ? "" : newest.describe(nowNanos - newest.startNanos);
  }

  String describe(long elapsedNanos) {
    if (total <= 0) {
      return activity + ", for " + duration((double) elapsedNanos);
    }
    // The total may be too low, and 100 % would promise the end.
    double share = Math.clamp((double) (position.getAsLong() + advanced.get()) / total, 0, 0.99);
    String done = activity + ": " + (int) (100 * share) + " %";
    return share == 0 || elapsedNanos < ESTIMATE_AFTER_NANOS
        ? done
        : done + ", about " + duration(elapsedNanos * (1 - share) / share) + " left";
  }

  private static String duration(double nanos) {
    long seconds = (long) Math.ceil(nanos / TimeUnit.SECONDS.toNanos(1));
    return seconds < SECONDS_SHOWN_MAX ? seconds + " s" : Math.round(seconds / 60.0) + " min";
  }

  @Override
  public void close() {
    OPEN.removeLastOccurrence(this);
  }
}
