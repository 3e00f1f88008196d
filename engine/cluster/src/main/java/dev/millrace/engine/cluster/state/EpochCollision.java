package dev.millrace.engine.cluster.state;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves config epoch collisions. If two masters have the same epoch, the one with the smaller
 * node ID takes a new epoch. Otherwise a slot claimed by both would have no clear owner.
 *
 * <p>A new epoch is dangerous if a failover has replaced this master without its knowledge. It
 * would win its slots back, and the promoted replica's writes would be lost.
 *
 * <p>So a master with replicas first pings a majority of the masters twice. A peer that knows of a
 * failover sends an UPDATE right after its first PONG. If the second PONG arrives with no UPDATE
 * before it, that peer knows of no failover.
 */
final class EpochCollision {
  private static final Logger LOG = LoggerFactory.getLogger(EpochCollision.class);

  private record Attempt(Node other, long startMillis, RollCall first, RollCall second) {}

  private final World world;
  private final Settings settings;
  private final ClusterView known;
  private final Sender sender;
  private final DurableState durable;
  private @Nullable Attempt attempt;

  EpochCollision(
      World world, Settings settings, ClusterView known, Sender sender, DurableState durable) {
    this.world = world;
    this.settings = settings;
    this.known = known;
    this.sender = sender;
    this.durable = durable;
  }

  /** Called when another master announces the same config epoch as this node. */
  void onCollision(Node other) {
    if (!mustResolveWith(other)) {
      return;
    }
    if (!known.self().hasSlots() || known.self().replicas().isEmpty()) {
      resolve(other);
    } else if (attempt == null) {
      begin(other);
    }
  }

  /** Called ten times a second. */
  void advance() {
    Attempt current = attempt;
    if (current == null) {
      return;
    }
    if (!mustResolveWith(current.other) || current.other.configEpoch != known.self().configEpoch) {
      attempt = null;
    } else if (world.now() - current.startMillis > settings.nodeTimeout()) {
      // This node is pinging the other masters to learn whether a failover has replaced it. That
      // has taken so long that the first replies may be stale. Give up; the next packet from the
      // master with the same epoch starts a new attempt.
      attempt = null;
    } else if (isConfirmed(current)) {
      resolve(current.other);
    } else {
      known
          .otherVoters()
          .forEach(master ->
              (current.first.hasAnswered(master) ? current.second : current.first).ping(master));
    }
  }

  private boolean mustResolveWith(Node other) {
    Node self = known.self();
    return self.isMaster()
        && other.isMaster()
        && !known.hasReservedEpoch
        && known.mayChangeOwnState()
        && self.id().compareTo(other.id()) < 0;
  }

  private void begin(Node other) {
    attempt = new Attempt(other, world.now(), new RollCall(sender), new RollCall(sender));
    advance();
  }

  private boolean isConfirmed(Attempt current) {
    // Count the masters here, because ClusterView.size is not yet computed right after startup.
    long masters = 1 + known.otherVoters().count();
    return 1 + known.otherVoters().filter(current.second::hasAnswered).count() > masters / 2;
  }

  private void resolve(Node other) {
    attempt = null;
    known.takeNextEpoch();
    LOG.info(
        "configEpoch collision with node {}. configEpoch set to {}",
        other,
        known.self().configEpoch);
    durable.saveBeforeSending();
  }
}
