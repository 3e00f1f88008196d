package dev.millrace.engine.pipeline;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.keyspace.KeyspaceClock;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;

/**
 * Cached wall-clock time. It is refreshed once per executor loop iteration, so all commands of an
 * iteration see the same time.
 *
 * <p>Owned by: executor thread.
 */
public final class Clock implements LongSupplier {
  private final Environment environment;
  private LongUnaryOperator lagSource = _ -> 0;
  private long millis;
  private long lagMillis;

  /** Creates a clock over the environment's wall time. */
  public Clock(Environment environment) {
    this.environment = environment;
    this.millis = environment.currentTimeMillis();
  }

  /** Updates and returns the cached time. */
  public long refresh() {
    millis = environment.currentTimeMillis();
    lagMillis = lagSource.applyAsLong(millis);
    return millis;
  }

  /**
   * Makes the key expiry clock lag behind wall-clock time. Timeouts and periodic jobs are not
   * affected.
   *
   * @param lagAt maps the current time to the lag in milliseconds
   */
  public void keyspaceLag(LongUnaryOperator lagAt) {
    lagSource = lagAt;
    lagMillis = lagAt.applyAsLong(millis);
  }

  /** The clock used for key expiry. */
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
