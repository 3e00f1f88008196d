package dev.millrace.engine.persistence.pressure;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.info.DiskStatus;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.persistence.stream.StreamStore;
import dev.millrace.engine.pipeline.BackPressure;
import dev.millrace.engine.pipeline.CommitOffset;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.ReplyGate;
import dev.millrace.engine.pipeline.ReplyOrder;
import java.util.function.BooleanSupplier;

/**
 * Makes clients wait for the disk: a writer before its command runs, and a reply until its write is
 * in the AOF. As a periodic job, it warns of a slow disk, and ends the wait of replies for one that
 * is stuck.
 *
 * <p>Owned by: executor thread, unless a method states otherwise.
 */
public final class DiskWaits implements Periodic {
  private final Environment environment;
  private final DiskPressure pressure;
  private final DiskWatch diskWatch;
  private final JournalHandOff handOff;
  private final ReplyGate gate;
  private final ReplyDeadline replyDeadline;

  /**
   * Does no I/O and starts no thread.
   *
   * @param mayShareCore whether the journal may run on the executor's core now
   */
  public DiskWaits(
      PersistenceSettings settings,
      Clients clients,
      CommitOffset commit,
      StreamStore store,
      AofLifeCycle lifeCycle,
      Snapshots snapshots,
      DiskPressure pressure,
      BooleanSupplier mayShareCore) {
    this.environment = store.environment();
    this.pressure = pressure;
    diskWatch = new DiskWatch(store, pressure);
    handOff = new JournalHandOff(store, mayShareCore);
    ReplyOrder order =
        new ReplyOrder(settings, clients, lifeCycle, handOff::wake, environment::nanoTime);
    gate = new ReplyGate(order, store.stream(), lifeCycle::acknowledgeableOffset, commit);
    replyDeadline = new ReplyDeadline(order, lifeCycle, snapshots);
    lifeCycle.beforeRestart(replyDeadline::aofReplaced);
  }

  /** Makes writers wait while the disk cannot keep up. */
  public BackPressure backPressure() {
    return pressure;
  }

  /** Holds replies until their writes are on disk, where that is configured. */
  public ReplyGate replyGate() {
    return gate;
  }

  /** How well the disk keeps up with the AOF. */
  public DiskStatus diskStatus() {
    return diskWatch.status();
  }

  @Override
  public void tick(long nowMillis) {
    diskWatch.tick(nowMillis);
    replyDeadline.tick(nowMillis);
    handOff.tick(nowMillis);
  }

  /** Waits briefly for the replies that wait for the AOF. Any thread except the executor. */
  public void awaitHeldReplies() throws InterruptedException {
    replyDeadline.awaitHeld(environment);
  }

  /** Resets the counters, for CONFIG RESETSTAT. */
  public void resetStatistics() {
    diskWatch.resetStatistics();
  }
}
