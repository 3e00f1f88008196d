package dev.millrace.engine.consensus.slots;

import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.SimulatedSocket;
import dev.millrace.engine.simulation.machine.Tap;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/**
 * Injects faults into one move. An incident is a cut at one step, and a blow at the same or a later
 * step. Either begins after a drawn number of messages between the nodes, so inside the step.
 */
final class Faults {
  private static final String PAUSE_REQUEST = "HOLD\r\n$4\r\n1000";

  /** A leader that stays away for longer after a crash of all nodes is not waited for. */
  static final Duration LONG_OUTAGE = Duration.ofSeconds(1);

  /** Long enough for a restarted follower to stop waiting for the others' offsets. */
  private static final Duration ROLL_CALL = Duration.ofMillis(33L * Shards.TIMEOUT_MILLIS);

  /** A partition. A cut of some ports only delays their traffic, which then arrives stale. */
  enum Cut {
    NONE,
    FOLLOWERS_FROM_BUS,
    LEADER_FROM_BUS,
    LEADER_FROM_FOLLOWERS,
    LEADER_FROM_VOTERS,
    LEADER_FROM_FOLLOWERS_AND_VOTERS,
    LEADER_FROM_ALL,
    SHARD_FROM_BUS
  }

  enum Blow {
    NONE,
    KILL_LEADER,
    CUT_POWER_OF_LEADER,
    FREEZE_LEADER,
    /** The leader wakes, and reaches the other nodes before the voters. */
    FREEZE_LEADER_AND_DELAY_VOTERS,
    HAND_OVER,
    KILL_FOLLOWER,
    /** All nodes crash after a rewrite of their AOFs, and the followers return first. */
    REWRITE_AND_CRASH_ALL
  }

  private static final class Trigger {
    final Step step;
    final World.Task fault;
    int messages;
    boolean isArmed;

    Trigger(Step step, int messages, World.Task fault) {
      this.step = step;
      this.messages = messages;
      this.fault = fault;
    }
  }

  private record Hold(Service node, List<Service> peers, boolean isBus, long untilNanos) {
    boolean separates(Host one, Host other) {
      return node.host == one && peers.stream().anyMatch(peer -> peer.host == other);
    }
  }

  private final Shards cluster;
  private final World world;
  private final Draw draw;
  private final List<Trigger> triggers = new ArrayList<>();
  private final List<Hold> holds = new ArrayList<>();
  private final List<Future<?>> running = new ArrayList<>();
  private Duration restoreDelay = Duration.ZERO;

  /** Taps the nodes' sockets, so create it before they start. */
  Faults(Shards cluster) {
    this.cluster = cluster;
    world = cluster.world;
    draw = new Draw(world.random().split());
    for (Service node : cluster.nodes()) {
      node.host.tapOpened(socket -> new Wire(node.host, socket, socket.remote().getPort()));
      node.host.tapAccepted(socket -> new Wire(node.host, socket, socket.local().getPort()));
    }
  }

  /** Draws the incidents of the next move. */
  void plan(List<Step> steps, Shard source, Shard target) {
    cluster.register.beReliable(!draw.oneIn(4));
    for (int left = draw.of(List.of(1, 1, 2, 2, 3)); left > 0; left--) {
      Shard shard = draw.oneIn(2) ? source : target;
      Cut cut = draw.of(List.of(Cut.values()));
      Blow blow = draw.oneIn(3) ? Blow.KILL_LEADER : draw.of(List.of(Blow.values()));
      int first = draw.between(0, steps.size() - 2);
      Step second = steps.get(draw.between(first, steps.size() - 1));
      world.trace(
          "planned for %s: %s at %s, %s at %s"
              .formatted(shard, cut, steps.get(first), blow, second));
      triggers.add(
          new Trigger(
              steps.get(first), messages(), () -> cut(cut, shard, draw.millis(300, 6_000))));
      triggers.add(
          new Trigger(second, messages(), () -> strike(blow, shard, draw.millis(200, 5_000))));
    }
  }

  private int messages() {
    return draw.oneIn(3) ? 0 : draw.logUniform(1, 40);
  }

  /** Called as the move reaches a step. The faults of the steps that it has skipped begin too. */
  void reached(Step step) {
    triggers.forEach(trigger -> trigger.isArmed |= trigger.step.compareTo(step) <= 0);
    count(0);
  }

  private void count(int messages) {
    for (Trigger trigger : List.copyOf(triggers)) {
      trigger.messages -= trigger.isArmed ? messages : 0;
      if (trigger.isArmed && trigger.messages <= 0) {
        triggers.remove(trigger);
        running.add(world.spawn("fault", trigger.fault));
      }
    }
  }

  /** Lets all planned faults happen, and waits until they have ended. */
  void awaitEnd() throws Exception {
    reached(Step.END);
    world.await(
        "the faults end",
        Duration.ofMinutes(2),
        () -> triggers.isEmpty() && running.stream().allMatch(Future::isDone));
    running.clear();
    holds.clear();
    cluster.register.beReliable(true);
  }

  /** Delays the keys of the next MIGRATE, but no other connection. */
  void delayNextRestore(Duration time) {
    restoreDelay = time;
  }

  /** Begins a cut that {@link #awaitEnd} waits for. */
  void begin(Cut cut, Shard shard, Duration time) {
    running.add(world.spawn("fault", () -> cut(cut, shard, time)));
    world.sleep(Duration.ofMillis(1));
  }

  private void cut(Cut cut, Shard shard, Duration time) {
    Service leader = shard.leader();
    List<Service> all = cluster.nodes();
    List<Service> voter = List.of(cluster.voter);
    world.trace("+++ " + cut + " in " + shard + " for " + time);
    switch (cut) {
      case NONE -> {}
      case FOLLOWERS_FROM_BUS -> shard.followers().forEach(node -> hold(node, all, true, time));
      case LEADER_FROM_BUS -> hold(leader, all, true, time);
      case SHARD_FROM_BUS -> shard.nodes().forEach(node -> hold(node, all, true, time));
      case LEADER_FROM_FOLLOWERS -> hold(leader, shard.followers(), false, time);
      case LEADER_FROM_VOTERS -> hold(leader, voter, false, time);
      case LEADER_FROM_FOLLOWERS_AND_VOTERS -> {
        hold(leader, shard.followers(), false, time);
        hold(leader, voter, false, time);
      }
      case LEADER_FROM_ALL -> {
        hold(leader, all, true, time);
        hold(leader, all, false, time);
        hold(leader, voter, false, time);
      }
    }
    world.sleep(time);
  }

  private void hold(Service node, List<Service> peers, boolean isBus, Duration time) {
    holds.add(new Hold(node, peers, isBus, world.nanos() + time.toNanos()));
  }

  /** Returns when the node has been started or thawed again, after about the given time. */
  void strike(Blow blow, Shard shard, Duration time) {
    Service leader = shard.leader();
    Service follower = shard.followers().isEmpty() ? leader : draw.of(shard.followers());
    world.trace("+++ " + blow + " in " + shard + " for " + time);
    switch (blow) {
      case NONE -> {}
      case KILL_LEADER -> restart(leader, Service::kill, time);
      case CUT_POWER_OF_LEADER -> restart(leader, Service::cutPower, time);
      case KILL_FOLLOWER -> restart(follower, Service::kill, time);
      case FREEZE_LEADER -> freeze(leader, time);
      case FREEZE_LEADER_AND_DELAY_VOTERS -> {
        hold(leader, List.of(cluster.voter), false, time.plusSeconds(4));
        freeze(leader, time.plusSeconds(1));
        world.sleep(Duration.ofSeconds(3));
      }
      case HAND_OVER -> {
        cluster.order(follower, "MILLRACE CONSENSUS TAKEOVER");
        world.sleep(Duration.ofSeconds(2));
      }
      case REWRITE_AND_CRASH_ALL -> {
        shard.nodes().forEach(node -> cluster.order(node, "BGREWRITEAOF"));
        world.sleep(Duration.ofMillis(500));
        shard.nodes().forEach(Service::kill);
        shard.nodes().stream().filter(node -> node != leader).forEach(Service::start);
        world.sleep(time.compareTo(LONG_OUTAGE) > 0 ? ROLL_CALL : time);
        leader.start();
      }
    }
  }

  private void restart(Service node, Consumer<Service> crash, Duration time) {
    crash.accept(node);
    world.sleep(time);
    node.start();
  }

  private void freeze(Service node, Duration time) {
    node.freeze();
    world.sleep(time);
    node.thaw();
  }

  /** One end of a connection of a node. */
  private final class Wire implements Tap {
    private final Host host;
    private final SimulatedSocket socket;
    private final boolean isBus;

    Wire(Host host, SimulatedSocket socket, int serverPort) {
      this.host = host;
      this.socket = socket;
      isBus = serverPort != Host.PORT;
    }

    @Override
    public void wrote(ByteBuffer bytes) {
      Host peer = socket.remoteHost();
      if (peer == world.clients()) {
        return;
      }
      long untilNanos = world.nanos();
      for (Hold hold : holds) {
        if (hold.isBus == isBus && (hold.separates(host, peer) || hold.separates(peer, host))) {
          untilNanos = Math.max(untilNanos, hold.untilNanos);
        }
      }
      if (restoreDelay.isPositive()
          && StandardCharsets.ISO_8859_1
              .decode(bytes.duplicate())
              .toString()
              .contains("RESTORE-ASKING")) {
        untilNanos += restoreDelay.toNanos();
        restoreDelay = Duration.ZERO;
      }
      socket.lag(Duration.ofNanos(untilNanos - world.nanos()));
      if (!triggers.isEmpty()) {
        if (!isBus
            && StandardCharsets.ISO_8859_1.decode(bytes).toString().contains(PAUSE_REQUEST)) {
          reached(Step.PAUSE);
        }
        count(1);
      }
    }
  }
}
