package dev.millrace.engine.pipeline;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.keyspace.KeyspaceClock;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;

/**
 * The executor's time. It is refreshed once per executor loop iteration, so all commands of an
 * iteration see the same time.
 *
 * <p>{@link #getAsLong} is monotonic, and so is the {@code nowMillis} that the executor passes to
 * commands and jobs. A time that is stored or shown comes from {@link #wallMillis}.
 *
 * <p>Owned by: executor thread.
 */
public final class Clock implements LongSupplier {
  private final Environment environment;
  private LongUnaryOperator lagSource = _ -> 0;
  private long monotonicMillis;
  private long wallMillis;
  private long lagMillis;

  public Clock(Environment environment) {
    this.environment = environment;
    refresh();
  }

  /** Reads both clocks again. */
  public void refresh() {
    monotonicMillis = environment.monotonicMillis();
    wallMillis = environment.currentTimeMillis();
    lagMillis = lagSource.applyAsLong(wallMillis);
  }

  /**
   * Makes the key expiry clock lag behind wall-clock time. Timeouts and periodic jobs are not
   * affected.
   *
   * @param lagAt maps the current time to the lag in milliseconds
   */
  public void keyspaceLag(LongUnaryOperator lagAt) {
    lagSource = lagAt;
    lagMillis = lagAt.applyAsLong(wallMillis);
  }

  /** The clock used for key expiry. */
  public KeyspaceClock forKeyspace() {
    return new KeyspaceClock() {
      @Override
      public long millis() {
        return wallMillis - lagMillis;
      }

      @Override
      public long nanos() {
        return environment.nanoTime();
      }
    };
  }

  /** {@link Environment#monotonicMillis}, as of the last refresh. */
  @Override
  public long getAsLong() {
    return monotonicMillis;
  }

  /** Milliseconds since the epoch, as of the last refresh. */
  public long wallMillis() {
    return wallMillis;
  }

  /** Converts a Unix time to the monotonic clock, assuming that the wall clock is right now. */
  public long fromWall(long unixMillis) {
    return Math.clamp(unixMillis, 0, Long.MAX_VALUE / 2) - wallMillis + monotonicMillis;
  }
}
