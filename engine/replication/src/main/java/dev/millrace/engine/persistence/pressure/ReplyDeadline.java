package dev.millrace.engine.persistence.pressure;

import dev.millrace.backlog.Cooldown;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.ReplyOrder;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bounds the wait of a reply for an AOF that is full, has failed or hangs. Only a time in which the
 * AOF takes no write at all counts.
 *
 * <p>Owned by: executor thread, apart from {@link #awaitHeld}.
 */
final class ReplyDeadline implements Periodic {
  private static final Logger LOG = LoggerFactory.getLogger(ReplyDeadline.class);

  static final long SECONDS = 20;

  private static final int STOP_MILLIS = 1000;
  private static final long NOT_WAITING = -1;

  private final ReplyOrder order;
  private final AofLifeCycle aof;
  private final Snapshots snapshots;
  private final Cooldown patience = new Cooldown(SECONDS * 1000);
  private long lastProgress = NOT_WAITING;

  ReplyDeadline(ReplyOrder order, AofLifeCycle aof, Snapshots snapshots) {
    this.order = order;
    this.aof = aof;
    this.snapshots = snapshots;
  }

  @Override
  public void tick(long nowMillis) {
    long progress = order.isWaitingForAof() && aof.takesWrites() ? progress() : NOT_WAITING;
    if (progress != lastProgress) {
      lastProgress = progress;
      patience.start(nowMillis);
    } else if (progress != NOT_WAITING && patience.restartIfOver(nowMillis)) {
      disconnect("the AOF has taken no write for " + SECONDS + " s");
    }
  }

  private long progress() {
    return aof.writtenOffset() + (aof.isHeldUpByBase() ? snapshots.progress() : 0);
  }

  /**
   * Before a stop closes all connections, lets a slow disk take the writes that have run. Any
   * thread.
   */
  void awaitHeld(Environment environment) throws InterruptedException {
    for (int millis = 0; millis < STOP_MILLIS && order.isWaitingForAof(); millis++) {
      environment.sleep(TimeUnit.MILLISECONDS.toNanos(1));
    }
  }

  /** The offsets of the next AOF say nothing about the writes that this one has not taken. */
  void aofReplaced() {
    disconnect("the AOF is being replaced with the master's");
  }

  private void disconnect(String cause) {
    int clients = order.disconnectWaiting();
    if (clients > 0) {
      LOG.warn(
          "Closing {} clients whose writes have run but cannot be acknowledged, because {}. Check"
              + " the AOF's disk.",
          clients,
          cause);
    }
  }
}
