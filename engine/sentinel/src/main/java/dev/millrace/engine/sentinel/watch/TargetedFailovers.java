package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * {@code SENTINEL FAILOVER name TO host port}: a coordinated failover to one replica. The reply
 * waits for the outcome, so {@code OK} means that this replica is the master, and that the former
 * master follows it.
 */
final class TargetedFailovers {
  /** How long to wait for the target, which may have only just returned, in ping periods. */
  private static final int PATIENCE = 3;

  /**
   * How long to wait for the former master, in ping periods. {@link Corrections} must not have
   * demoted it by then, which would hide the loss of its writes.
   */
  private static final int CONFIRMATION_PATIENCE = 6;

  /** A command that has not been answered yet. */
  private static final class Request {
    final Address target;
    final long since;
    final Consumer<Reply> onReply;

    /** Null until the target is known to be fit. */
    @Nullable Failover failover;

    long vetoedAt = Clock.NEVER;
    long promotedAt = Clock.NEVER;

    /** The master that hands over. */
    Address former;

    Request(Address former, Address target, long since, Consumer<Reply> onReply) {
      this.former = former;
      this.target = target;
      this.since = since;
      this.onReply = onReply;
    }
  }

  private final Clock clock;
  private final Names names;
  private final Tilt tilt;
  private final Failovers failovers;
  private final ReplicaChoice choice;
  private final Map<Master, Request> requests = new LinkedHashMap<>();

  TargetedFailovers(Clock clock, Names names, Tilt tilt, Failovers failovers) {
    this.clock = clock;
    this.names = names;
    this.tilt = tilt;
    this.failovers = failovers;
    this.choice = new ReplicaChoice(clock);
  }

  void request(Master master, String host, int port, Consumer<Reply> onReply) {
    Runnable accept = () -> accept(master, names.find(host, port), onReply);
    names.whenResolved(List.of(host), () -> SentinelQueries.attempt(onReply, accept));
  }

  private void accept(Master master, @Nullable Address target, Consumer<Reply> onReply) {
    if (target == null) {
      throw new Refusal("Invalid IP address or hostname specified");
    }
    if (requests.containsKey(master)) {
      throw new Refusal(Failovers.IN_PROGRESS);
    }
    master.pollNow();
    requests.put(master, new Request(master.address, target, clock.now(), onReply));
  }

  /** Advances each request, also in TILT mode and for a master that was removed. */
  void tick() {
    for (Master master : List.copyOf(requests.keySet())) {
      Request request = requests.get(master);
      Reply reply = request == null ? null : advance(master, request);
      if (request != null && reply != null) {
        requests.remove(master);
        request.onReply.accept(reply);
      }
    }
  }

  /** Returns the reply, or null while there is none yet. */
  private @Nullable Reply advance(Master master, Request request) {
    Failover failover = request.failover;
    try {
      if (failover != null && failover.state.hasNewMaster()) {
        return confirm(master, request);
      } else if (master.link.isReleased()) {
        throw new Refusal("The master is no longer monitored; check the roles of the servers");
      } else if (failover == null) {
        request.former = master.address;
        request.failover = beginIfFit(master, request);
      } else if (master.failover != failover) {
        if (failover.handover != Failover.Handover.VETOED || isLate(request)) {
          throw new Refusal("The failover was aborted: " + failover.obstacle);
        }
        // A master counts a replica that has just returned as stale until its first ACK.
        request.failover = null;
        request.vetoedAt = clock.now();
      }
      return null;
    } catch (Refusal refusal) {
      return SentinelQueries.failure(refusal.message());
    }
  }

  /** A former master that missed the target's reply may resume, and acknowledge paused writes. */
  private @Nullable Reply confirm(Master master, Request request) {
    Server former =
        master.address.isSameAs(request.former) ? master : master.replicaAt(request.former);
    if (former != null && follows(former.report)) {
      return SentinelQueries.OK;
    }
    if (request.promotedAt == Clock.NEVER) {
      request.promotedAt = clock.now();
    } else if (clock.since(request.promotedAt)
        > clock.period(Period.PING) * CONFIRMATION_PATIENCE) {
      throw new Refusal(
          "That replica is the master now, but the former master does not follow it yet. Check its"
              + " INFO replication: any writes that it has accepted since will be discarded");
    }
    return null;
  }

  private static boolean follows(InfoReport report) {
    return report.role() == Role.REPLICA && report.following().isLinkUp();
  }

  private boolean isLate(Request request) {
    return clock.since(request.since) > clock.period(Period.PING) * PATIENCE;
  }

  private @Nullable Failover beginIfFit(Master master, Request request) {
    Failovers.requireReady(master, Failover.Cause.COORDINATED);
    if (tilt.isOn()) {
      throw new Refusal("This Sentinel is in TILT mode; ask another one, or wait for -tilt");
    }
    if (request.target.isSameAs(master.address)) {
      throw new Refusal("That server is already the master");
    }
    Replica target = master.replicaAt(request.target);
    String obstacle =
        target == null
            ? "the master does not list it; see SENTINEL CANDIDATES for the addresses"
            : target.reportedAt < request.since
                ? "it does not reply to INFO"
                : choice.obstacle(target);
    if (target != null && obstacle == null) {
      return clock.since(request.vetoedAt) < clock.period(Period.PING)
          ? null
          : failovers.handOver(target);
    }
    if (isLate(request)) {
      throw new Refusal("-NOGOODSLAVE That replica cannot be promoted: " + obstacle);
    }
    return null;
  }
}
