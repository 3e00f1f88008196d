package dev.millrace.engine.following.vetting;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.following.link.LinkState;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.queue.ReplicaPosition;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.pipeline.Periodic;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a replica a full sync if a write of its master has failed on it, or if it has loaded a
 * command that a power failure may have corrupted.
 *
 * <p>Such a replica can still follow its master, so between attempts it does. The full sync passes
 * the same checks for lost data as any other.
 *
 * <p>Owned by: executor thread, except for {@link #begins}.
 */
public final class SelfRepair implements Periodic {
  private static final Logger LOG = LoggerFactory.getLogger(SelfRepair.class);

  /** The pause grows, because each attempt costs the master a snapshot, and may be of no use. */
  private static final long PAUSE_MILLIS_MIN = TimeUnit.SECONDS.toMillis(10);

  private static final long PAUSE_MILLIS_MAX = TimeUnit.HOURS.toMillis(6);
  private static final int PAUSE_FACTOR = 4;

  private final ReplicationSettings settings;
  private final CurrentLink link;
  private final ReplicaPosition position;
  private final ReplicaCondition condition;
  private final Keyspace keyspace;
  private final CurrentAof aof;
  private final ExecutorCalls executor;
  private final LongSupplier clockMillis;

  /** The link of the latest attempt. Another master is asked without a pause. */
  private @Nullable MasterLink attempted;

  private long attemptEndMillis;
  private long pauseMillis;
  private @Nullable String reportedObstacle;

  public SelfRepair(
      ReplicationSettings settings,
      CurrentLink link,
      ReplicaPosition position,
      Keyspace keyspace,
      CurrentAof aof,
      ExecutorCalls executor,
      LongSupplier clockMillis) {
    this.settings = settings;
    this.link = link;
    this.position = position;
    this.condition = position.condition();
    this.keyspace = keyspace;
    this.aof = aof;
    this.executor = executor;
    this.clockMillis = clockMillis;
  }

  /** Ends the master's connection when an attempt is due, so that the next one makes it. */
  @Override
  public void tick(long nowMillis) {
    MasterLink open = link.get();
    if (open == null) {
      return;
    }
    if (open.isRepairing() && open.state() == LinkState.SYNC) {
      attemptEndMillis = nowMillis;
    } else if (open.isConnected()) {
      report(isNeeded() ? obstacle(open) : null);
      if (canHelp(open) && isDue(open, nowMillis)) {
        open.disconnect("this replica's data may differ from the master's");
      }
    }
  }

  /**
   * Whether a link that is about to send PSYNC must ask for a full sync. Master link thread.
   *
   * @param hasPartialBase whether an interrupted full sync can be resumed, which needs no pause
   */
  public boolean begins(MasterLink from, MasterConnection master, boolean hasPartialBase)
      throws IOException, InterruptedException {
    if (!executor.call(() -> link.is(from) && canHelp(from) && (attempt(from) || hasPartialBase))) {
      return false;
    }
    String flaw = flawOf(master);
    if (flaw == null) {
      LOG.warn("Asking for a full sync, because this replica's data may differ from the master's");
    } else {
      LOG.warn("Postponing the full sync that this replica needs, because its master {}", flaw);
    }
    return flaw == null;
  }

  private boolean isNeeded() {
    SegmentedLog log = aof.current();
    return condition.lacksWrite() || (log != null && log.checks().doubts() > 0);
  }

  private boolean canHelp(MasterLink open) {
    return isNeeded() && obstacle(open) == null;
  }

  /** What a full sync would discard, and the step that goes on; null if nothing. */
  private @Nullable String obstacle(MasterLink open) {
    if (settings.replApplyDelay.value() > 0 || position.isDelayed()) {
      return "the past that a delay keeps. To allow that, set repl-apply-delay to 0 for a while";
    }
    if (condition.lacksKeys() || open.isWithoutDataset()) {
      return "its keys, because of repl-sync-less. To allow that, start it on an empty directory";
    }
    return keyspace.hasLocalWrites()
        ? "its own writes. To allow that, start it on an empty directory"
        : null;
  }

  private void report(@Nullable String obstacle) {
    if (obstacle != null && !obstacle.equals(reportedObstacle)) {
      LOG.warn(
          "This replica's data may differ from the master's, but a full sync would discard {}",
          obstacle);
    }
    reportedObstacle = obstacle;
  }

  private boolean isDue(MasterLink open, long nowMillis) {
    return open != attempted || nowMillis - attemptEndMillis >= pauseMillis;
  }

  /** Counts an attempt if one is due. */
  private boolean attempt(MasterLink open) {
    long nowMillis = clockMillis.getAsLong();
    if (!isDue(open, nowMillis)) {
      return false;
    }
    boolean isRepeated = open == attempted && nowMillis - attemptEndMillis < 2 * PAUSE_MILLIS_MAX;
    pauseMillis =
        isRepeated ? Math.min(PAUSE_FACTOR * pauseMillis, PAUSE_MILLIS_MAX) : PAUSE_MILLIS_MIN;
    attempted = open;
    attemptEndMillis = nowMillis;
    return true;
  }

  /**
   * Why the master's dataset is no better than ours; null if it reports no reason. A copy of it
   * would pass for correct here, and might replace the only intact value.
   */
  private static @Nullable String flawOf(MasterConnection master) throws IOException {
    Map<String, String> replication = master.requestInfo("replication");
    if (replication.containsKey("repl_differs") || replication.containsKey("repl_sync_less")) {
      return "is a replica that lacks data too";
    }
    return master.requestInfo("persistence").getOrDefault("aof_doubtful_commands", "0").equals("0")
        ? null
        : "has a command in doubt; its server log says how to resolve that";
  }
}
