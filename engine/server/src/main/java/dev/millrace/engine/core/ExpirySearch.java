package dev.millrace.engine.core;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.latency.LatencyMonitor;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.keyspace.ExpiryTurns;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.Slice;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Active expiry: deletes some expired keys at each timer tick. If many keys have expired, it also
 * runs after each executor loop iteration.
 *
 * <p>Owned by: executor thread.
 */
public final class ExpirySearch implements Periodic, Slice {
  private final Environment environment;
  private final ExpiryTurns turns;
  private final Clients clients;
  private final BooleanSupplier streamHasRoom;
  private final LongSupplier commands;
  private final LatencyMonitor latency;
  private final Runnable propagate;
  private boolean enabled = true;
  private long commandsSeen;

  /**
   * Creates the job.
   *
   * @param streamHasRoom whether AOF writes and replicas are keeping up (law L7)
   * @param commands the total command count, used to detect client activity
   * @param propagate appends the deletions to the replication stream. It runs right after the keys
   *     are deleted, so that no snapshot can start while the stream lacks those deletions
   */
  public ExpirySearch(
      Environment environment,
      ExpiryTurns turns,
      Clients clients,
      BooleanSupplier streamHasRoom,
      LongSupplier commands,
      LatencyMonitor latency,
      Runnable propagate) {
    this.environment = environment;
    this.turns = turns;
    this.clients = clients;
    this.streamHasRoom = streamHasRoom;
    this.commands = commands;
    this.latency = latency;
    this.propagate = propagate;
  }

  /** Enables or disables active expiry. */
  public void enabled(boolean on) {
    enabled = on;
  }

  @Override
  public void tick(long nowMillis) {
    if (mayDelete(nowMillis)) {
      long started = environment.nanoTime();
      turns.runPeriodic();
      propagate.run();
      latency.recordEvent("expire-cycle", environment.nanoTime() - started);
    }
  }

  @Override
  public boolean run(long nowMillis) {
    if (!mayDelete(nowMillis)) {
      return false;
    }
    long now = commands.getAsLong();
    boolean busy = now != commandsSeen;
    commandsSeen = now;
    boolean hasMore = turns.runIfBehind(busy);
    propagate.run();
    return hasMore;
  }

  /**
   * Whether expired keys may be deleted now. Deletion waits while clients are paused, because the
   * dataset must not change then. It also waits while the AOF or the replicas are behind, because
   * each deletion adds to the replication stream.
   */
  private boolean mayDelete(long nowMillis) {
    return enabled && !clients.pauses().isPaused(nowMillis) && streamHasRoom.getAsBoolean();
  }
}
