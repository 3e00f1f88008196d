package dev.millrace.engine.simulation.failover;

import dev.millrace.engine.simulation.InvariantViolation;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The manual's rule for automatic promotion, applied to what has really happened. Servers know ages
 * only from samples, so near the limit a replica may be promoted and need not be.
 */
final class Model {
  /**
   * Replicas sample their age once a second, arbiters ping as often, and INFO rounds to seconds.
   */
  static final Duration TOLERANCE = Duration.ofSeconds(3);

  private static final Duration POLL = Duration.ofMillis(100);

  /** A time at which a replica was connected to a master, and had all of its writes. */
  private record Sync(Member master, long nanos) {}

  private final Shard shard;
  private final World world;
  private final Map<Member, Sync> syncs = new HashMap<>();
  private final Map<Member, Long> unlinkedNanos = new HashMap<>();
  private final Map<Service, Long> unhealthyNanos = new HashMap<>();
  private final Set<Member> excluded = new HashSet<>();
  private final Set<Member> formerMasters = new HashSet<>();

  /** The members that have been down since they were last in sync. */
  private final Set<Member> restarted = new HashSet<>();

  private Member master;
  private int promotions;
  private boolean isOverridden;

  /** When the master last ran, even if it was partitioned. */
  private long runningNanos;

  /** When every arbiter could last have seen the master alive, and its data at that time. */
  private long aliveNanos;

  private Version aliveVersion;

  Model(Shard shard) {
    this.shard = shard;
    world = shard.world;
    master = shard.members.getFirst();
    shard.members.forEach(member -> member.service.onEnd(() -> restarted.add(member)));
    aliveVersion = master.version();
  }

  Member master() {
    return master;
  }

  List<Member> replicas() {
    return shard.members.stream().filter(member -> member != master).toList();
  }

  int promotions() {
    return promotions;
  }

  void exclude(Member replica) {
    excluded.add(replica);
  }

  /** Records that an operator has asked for the next promotion, whatever it discards. */
  void override() {
    isOverridden = true;
  }

  /** Records that all servers agree on this master, and have its data. */
  void settled(Member agreed) {
    master = agreed;
    isOverridden = false;
    formerMasters.clear();
  }

  /** Records that the server may have lost its data, or the record of their age. */
  void lostFiles(Service service) {
    syncs.keySet().removeIf(member -> member.service == service);
  }

  void run() {
    // A restart can fall between two polls.
    for (Service arbiter : shard.mechanism.arbiters()) {
      arbiter.onEnd(() -> unhealthyNanos.put(arbiter, world.nanos()));
    }
    while (true) {
      for (Service service : shard.services()) {
        if (!shard.isHealthy(service)) {
          unhealthyNanos.put(service, world.nanos());
        }
      }
      if (master.isMaster() && master.service.isReady()) {
        runningNanos = world.nanos();
        if (isLongAgo(unhealthyNanos.getOrDefault(master.service, 0L))) {
          aliveNanos = world.nanos();
          aliveVersion = master.version();
        }
      }
      shard.members.forEach(this::observe);
      world.sleep(POLL);
    }
  }

  private void observe(Member replica) {
    if (!replica.isLinkedTo(master)
        || !replica.service.isReady()
        || !master.service.isReady()
        || shard.route(replica.service, master.service).isStalled()) {
      unlinkedNanos.put(replica, world.nanos());
      return;
    }
    formerMasters.remove(replica);
    if (replica.version() == master.version()
        && isLongAgo(unlinkedNanos.getOrDefault(replica, 0L))) {
      syncs.put(replica, new Sync(master, world.nanos()));
      restarted.remove(replica);
    }
  }

  private boolean isLongAgo(long nanos) {
    return world.nanos() - nanos > TOLERANCE.toNanos();
  }

  /** Whether the replica has been linked for long enough to know its age, and is caught up. */
  boolean isInSync(Member replica) {
    Sync sync = syncs.get(replica);
    return sync != null && sync.master == master && world.nanos() - sync.nanos <= POLL.toNanos();
  }

  /** The true age of a dataset when the master was last alive. */
  Duration ageOf(Version version) {
    return version.ageAt(aliveNanos, aliveVersion);
  }

  /** Checks that the rule allows this promotion. */
  void promoted(Member replica) {
    if (replica == master) {
      return;
    }
    world.trace(
        "%s replaces %s with %s of age %s"
            .formatted(replica, master, replica.version(), ageOf(replica.version())));
    String refusal = isOverridden ? "" : refusalOf(replica);
    InvariantViolation.unless(refusal.isEmpty(), "%s is promoted although %s", replica, refusal);
    formerMasters.add(master);
    formerMasters.remove(replica);
    syncs.remove(replica);
    master = replica;
    runningNanos = world.nanos();
    aliveVersion = replica.version();
    promotions++;
  }

  /** Why the replica must not be promoted automatically; empty if it may be. */
  String refusalOf(Member replica) {
    Duration age = ageOf(replica.version());
    if (excluded.contains(replica)) {
      return "its configuration forbids that";
    }
    if (replica.version().isEmpty() && !aliveVersion.isEmpty()) {
      return "it is empty";
    }
    if (formerMasters.contains(replica) && age.compareTo(TOLERANCE) > 0) {
      return "it is a former master that lacks its successor's writes";
    }
    return age.compareTo(shard.mechanism.ageLimit().plus(TOLERANCE)) > 0
        ? "its data was " + age.toSeconds() + " s old when the master was last alive"
        : "";
  }

  /** Whether the replica must be promoted if the master is down and there is no other. */
  boolean isFit(Member replica) {
    Sync sync = syncs.get(replica);
    if (sync == null
        || excluded.contains(replica)
        || !shard.isHealthy(replica.service)
        || (sync.master != master && restarted.contains(replica))) {
      return false;
    }
    // An arbiter that was away cannot know that the master did not run meanwhile.
    long latestNanos =
        shard.mechanism.arbiters().stream()
            .filter(shard::isHealthy)
            .mapToLong(arbiter -> unhealthyNanos.getOrDefault(arbiter, 0L))
            .reduce(runningNanos, Math::max);
    return latestNanos - sync.nanos < shard.mechanism.ageLimit().minus(TOLERANCE).toNanos();
  }
}
