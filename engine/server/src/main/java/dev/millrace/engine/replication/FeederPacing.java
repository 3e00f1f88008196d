package dev.millrace.engine.replication;

import dev.millrace.backlog.Pace;
import dev.millrace.engine.pipeline.Periodic;
import java.util.concurrent.TimeUnit;

/**
 * Sets how promptly the feeder takes what is published, by who follows and how much is written.
 *
 * <p>Owned by: executor thread.
 */
final class FeederPacing implements Periodic {
  /** How late the feeder may look when there is no replica. */
  private static final long IDLE_NAP_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /**
   * How late replicas may get the stream under heavy writes: no longer than an event loop iteration
   * of Redis takes under such a load. Each write to a socket then carries more.
   */
  private static final long BUSY_NAP_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  /** Writes are heavy from this rate on: about 25 commands per millisecond. */
  private static final long BUSY_BYTES_PER_MILLI = 1024;

  private final Pace pace;
  private final Replication replication;
  private long lastOffset;
  private long lastMillis;

  FeederPacing(Pace pace, Replication replication) {
    this.pace = pace;
    this.replication = replication;
  }

  @Override
  public void tick(long nowMillis) {
    long offset = replication.offset();
    boolean busy = offset - lastOffset > BUSY_BYTES_PER_MILLI * (nowMillis - lastMillis);
    lastOffset = offset;
    lastMillis = nowMillis;
    if (replication.replicas().isEmpty()) {
      pace.napNanos(IDLE_NAP_NANOS);
    } else {
      // Under consensus, clients wait for the replicas.
      pace.napNanos(busy && !replication.consensus().isOn() ? BUSY_NAP_NANOS : 0);
    }
  }
}
