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
 * Deletes expired keys that nobody asks for: some at each tick, and more after each round when that
 * is much.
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
  private boolean wanted = true;
  private long commandsSeen;

  /**
   * Searches when it is told to.
   *
   * @param streamHasRoom whether journal and replicas can follow (L7)
   * @param commands how many have run, by which it is told whether clients want something
   * @param propagate appends the deletions to the stream, before a snapshot can be cut without them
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

  /** Switches it on or off. */
  public void wanted(boolean on) {
    wanted = on;
  }

  @Override
  public void tick(long nowMillis) {
    if (mayDelete(nowMillis)) {
      long started = environment.nanoTime();
      turns.begin();
      propagate.run();
      latency.took("expire-cycle", environment.nanoTime() - started);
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
    boolean hasMore = turns.goOn(busy);
    propagate.run();
    return hasMore;
  }

  /**
   * Paused clients may rely on it that the dataset stays as it is. And what is deleted goes into
   * the stream, which takes no more than journal and replicas can follow.
   */
  private boolean mayDelete(long nowMillis) {
    return wanted && !clients.pauses().isPaused(nowMillis) && streamHasRoom.getAsBoolean();
  }
}
