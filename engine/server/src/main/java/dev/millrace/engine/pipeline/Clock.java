package dev.millrace.engine.pipeline;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.keyspace.KeyspaceClock;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;

/**
 * Wall time, read once per round of the executor and seen by every command of that round.
 *
 * <p>Owned by: executor thread.
 */
public final class Clock implements LongSupplier {
  private final Environment environment;
  private LongUnaryOperator lagSource = _ -> 0;
  private long millis;
  private long lagMillis;

  /** A clock over {@code source}, which tells milliseconds since the epoch. */
  public Clock(Environment environment) {
    this.environment = environment;
    this.millis = environment.currentTimeMillis();
  }

  /** Reads the source. */
  public long refresh() {
    millis = environment.currentTimeMillis();
    lagMillis = lagSource.applyAsLong(millis);
    return millis;
  }

  /**
   * Holds the dataset's time back, while timeouts and periodic jobs stay on this clock.
   *
   * @param lagAt the lag in milliseconds at a reading of this clock
   */
  public void keyspaceLag(LongUnaryOperator lagAt) {
    lagSource = lagAt;
    lagMillis = lagAt.applyAsLong(millis);
  }

  /** The time by which keys expire. */
  public KeyspaceClock forKeyspace() {
    return new KeyspaceClock() {
      @Override
      public long millis() {
        return millis - lagMillis;
      }

      @Override
      public long lagMillis() {
        return lagMillis;
      }

      @Override
      public long nanos() {
        return environment.nanoTime();
      }
    };
  }

  /** Milliseconds since the epoch, as of the last refresh. */
  @Override
  public long getAsLong() {
    return millis;
  }
}
