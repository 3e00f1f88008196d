package dev.millrace.engine.replication.role;

import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.Pauses;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.promotion.PromotionRequest.Kind;
import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * FAILOVER: hands the master role to a replica without losing writes.
 *
 * <pre>
 *   NONE ── request ──► WAITING: writes are paused until the target has acknowledged everything
 *    ▲                     │  caught up, or timed out with FORCE
 *    │                     ▼
 *    └─── reply ──── IN_PROGRESS: this server follows the target with PSYNC … FAILOVER
 * </pre>
 *
 * <p>If the failover is aborted while WAITING or rejected by the target, this server stays master
 * and the paused writes run. If it succeeds, they are handled as on any replica.
 *
 * <p>Owned by: executor thread.
 */
public final class Failover {
  private static final Logger LOG = LoggerFactory.getLogger(Failover.class);

  /** The failover state, as reported by INFO. */
  public enum State {
    NONE("no-failover"),
    WAITING("waiting-for-sync"),
    IN_PROGRESS("failover-in-progress");

    private final String label;

    State(String label) {
      this.label = label;
    }

    /** The name shown in INFO. */
    public String label() {
      return label;
    }
  }

  private final ReplicaLinks replication;
  private final Role role;
  private final Clients clients;
  private final LongSupplier clockMillis;
  private final HandoverRule rule;
  private final PromotedStandby standby;
  private State state = State.NONE;
  private @Nullable ReplicaOf target;
  // When to stop waiting for the target, in Unix milliseconds; 0 for no timeout.
  private long deadlineMillis;
  private boolean forced;

  public Failover(
      ReplicaLinks replication,
      Role role,
      Clients clients,
      LongSupplier clockMillis,
      HandoverRule rule,
      PromotedStandby standby) {
    this.rule = rule;
    this.standby = standby;
    this.replication = replication;
    this.role = role;
    this.clients = clients;
    this.clockMillis = clockMillis;
  }

  public State state() {
    return state;
  }

  public boolean isInProgress() {
    return state != State.NONE;
  }

  /**
   * Starts a failover.
   *
   * @param wanted the target replica; null for the first one that catches up
   * @param timeoutMillis how long to wait for it to catch up; 0 for no limit
   * @param force whether to fail over anyway at the timeout, instead of aborting
   */
  public void request(@Nullable ReplicaOf wanted, long timeoutMillis, boolean force) {
    if (isInProgress()) {
      throw new CommandError("ERR FAILOVER already in progress.");
    }
    if (role.isReplica()) {
      throw new CommandError("ERR FAILOVER is not valid when server is a replica.");
    }
    if (replication.replicas().isEmpty()) {
      throw new CommandError("ERR FAILOVER requires connected replicas.");
    }
    if (force && (timeoutMillis == 0 || wanted == null)) {
      throw new CommandError(
          "ERR FAILOVER with force option requires both a timeout and target HOST and IP.");
    }
    if (wanted != null) {
      Replica replica = replication.replicas().at(wanted);
      if (replica == null) {
        throw new CommandError("ERR FAILOVER target HOST and PORT is not a replica.");
      }
      if (replica.state() != Replica.State.ONLINE) {
        throw new CommandError("ERR FAILOVER target replica is not online.");
      }
      rule.require(List.of(replica), force ? Kind.FORCED : Kind.PLANNED);
    } else {
      rule.require(replication.replicas().attached(), Kind.PLANNED);
    }
    LOG.info("FAILOVER requested to {}", wanted == null ? "any replica" : name(wanted));
    target = wanted;
    deadlineMillis = timeoutMillis == 0 ? 0 : saturatedAdd(clockMillis.getAsLong(), timeoutMillis);
    forced = force;
    state = State.WAITING;
    clients.pauses().holdWrites(Pauses.Holder.FAILOVER, true);
  }

  private static long saturatedAdd(long now, long more) {
    return more > Long.MAX_VALUE - now ? Long.MAX_VALUE : now + more;
  }

  /**
   * Handles FAILOVER ABORT. If this server has already become a replica of the failover target, it
   * is promoted again under a new replication ID.
   */
  public void abort() {
    if (!isInProgress()) {
      throw new CommandError("ERR No failover in progress.");
    }
    abort("aborted by command");
  }

  private void abort(String why) {
    LOG.info("FAILOVER aborted: {}", why);
    boolean following = state == State.IN_PROGRESS;
    end();
    if (following) {
      role.promote();
    }
  }

  private void end() {
    state = State.NONE;
    target = null;
    deadlineMillis = 0;
    forced = false;
    clients.pauses().holdWrites(Pauses.Holder.FAILOVER, false);
  }

  /** Handles the target's reply to PSYNC … FAILOVER. */
  private void onPsyncReply(boolean accepted) {
    if (state != State.IN_PROGRESS) {
      return;
    }
    if (accepted) {
      LOG.info("FAILOVER completed: the target is now the master");
      standby.release("it has handed over by FAILOVER");
      end();
    } else {
      abort("Failover target rejected psync request");
    }
  }

  /**
   * Hands over once the target has caught up, and handles the timeout. Call between commands,
   * outside a transaction.
   */
  public void endOfRound() {
    if (state != State.WAITING) {
      return;
    }
    if (deadlineMillis != 0 && clockMillis.getAsLong() >= deadlineMillis) {
      ReplicaOf late = target;
      if (forced && late != null) {
        LOG.info("FAILOVER to {} time out exceeded, failing over.", name(late));
        handOver(late);
      } else {
        abort("no replica has caught up in time");
      }
      return;
    }
    if (lacksWritableTarget()) {
      abort("the target cannot accept writes; see replica_write_obstacle in its INFO");
      return;
    }
    ReplicaOf caughtUp = caughtUp();
    if (caughtUp != null) {
      handOver(caughtUp);
    }
  }

  /**
   * Whether at least one candidate for the failover is connected, but no candidate could accept
   * writes if promoted.
   */
  private boolean lacksWritableTarget() {
    List<Replica> candidates =
        replication.replicas().attached().stream()
            .filter(one -> one.isServer() && (target == null || target.equals(one.announced())))
            .toList();
    return !candidates.isEmpty() && candidates.stream().noneMatch(rule::remainsCandidate);
  }

  private @Nullable ReplicaOf caughtUp() {
    long offset = replication.offset();
    for (Replica replica : replication.replicas().attached()) {
      ReplicaOf address = replica.announced();
      if (replica.state() == Replica.State.ONLINE
          && replica.isServer()
          && rule.remainsCandidate(replica)
          && replica.ackOffset() == offset
          && (target == null || target.equals(address))) {
        return address;
      }
    }
    return null;
  }

  private void handOver(ReplicaOf to) {
    LOG.info("FAILOVER to {} at offset {}", name(to), replication.offset());
    state = State.IN_PROGRESS;
    target = to;
    role.handOver(to, this::onPsyncReply);
  }

  private static String name(ReplicaOf replica) {
    return replica.host() + ":" + replica.port();
  }
}
