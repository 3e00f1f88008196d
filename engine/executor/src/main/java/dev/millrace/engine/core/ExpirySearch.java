package dev.millrace.engine.core;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.latency.LatencyMonitor;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.Share;
import dev.millrace.engine.pipeline.Slice;
import java.util.function.BooleanSupplier;

/**
 * Active expiry: deletes some expired keys at each timer tick. If that leaves many behind, it
 * continues as a background task.
 *
 * <p>Owned by: executor thread.
 */
public final class ExpirySearch implements Periodic, Slice, Share {
  private static final long TICK_NANOS = 1_000_000;

  private final Environment environment;
  private final Keyspace keyspace;
  private final Clients clients;
  private final BooleanSupplier streamHasRoom;
  private final LatencyMonitor latency;
  private final Runnable propagate;
  private boolean enabled = true;

  /**
   * Creates the job.
   *
   * @param streamHasRoom whether AOF writes and replicas are keeping up (law L7)
   * @param propagate appends the deletions to the replication stream. It runs right after the keys
   *     are deleted, so that no snapshot can start while the stream lacks those deletions
   */
  public ExpirySearch(
      Environment environment,
      Keyspace keyspace,
      Clients clients,
      BooleanSupplier streamHasRoom,
      LatencyMonitor latency,
      Runnable propagate) {
    this.environment = environment;
    this.keyspace = keyspace;
    this.clients = clients;
    this.streamHasRoom = streamHasRoom;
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
      keyspace.expireSlice(TICK_NANOS);
      propagate.run();
      latency.recordEvent("expire-cycle", environment.nanoTime() - started);
    }
  }

  @Override
  public boolean run(long nowMillis) {
    if (!keyspace.isExpiryBehind() || !mayDelete(nowMillis)) {
      return false;
    }
    keyspace.expireSlice(STEP_NANOS);
    propagate.run();
    return keyspace.isExpiryBehind();
  }

  @Override
  public double fraction() {
    return keyspace.expirySharePercent() / 100.0;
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
