package dev.millrace.engine.sentinel.simulation;

import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Route;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** Injects faults, and repairs each after a random time. */
final class Faults {
  /** The crash point at which a Sentinel has sent its vote to a peer. */
  private static final String VOTE_GIVEN = "vote given";

  private static final List<String> CRASH_POINTS =
      List.of(
          "+sdown",
          "+odown",
          "+new-epoch",
          "+try-failover",
          "+vote-for-leader",
          VOTE_GIVEN,
          "+elected-leader",
          "+selected-slave",
          "+failover-state-wait-promotion",
          "+promoted-slave",
          "+switch-master");

  private record Fault(String description, Runnable repair) {}

  private final Deployment deployment;
  private final World world;
  private final Draw draw;
  private final List<Route> cuts = new ArrayList<>();
  private String crashPoint = "";
  private int crashesLeft;

  Faults(World world, Deployment deployment) {
    this.deployment = deployment;
    this.world = world;
    draw = new Draw(world.random().split());
    deployment.promises.onVote(sentinel -> crashIfDue(sentinel, VOTE_GIVEN));
    deployment.sentinels.forEach(
        sentinel -> sentinel.onLogLine(line -> crashIfDue(sentinel, line)));
  }

  /** Injects a random fault now, and repairs it within {@code withinMillis}. */
  void injectRandom(int withinMillis) {
    inject(randomFault(), draw.between(0, withinMillis));
  }

  /** Restarts the master too quickly to trigger a failover. */
  void restartMaster(Group group) {
    inject(killed(group.servers().get(0)), draw.between(0, 1500));
  }

  /**
   * Kills the master and slows the network, so that several Sentinels run for election. Crashes
   * some Sentinels right after they vote.
   */
  void disturbElection(Group group, int withinMillis) {
    inject(slowNetwork(1000), draw.between(withinMillis / 4, withinMillis));
    inject(killed(group.servers().get(0)), draw.between(withinMillis / 4, withinMillis));
    inject(crashAt(VOTE_GIVEN, draw.between(1, 4)), withinMillis);
  }

  private void inject(Fault fault, int millis) {
    world.trace("--- " + fault.description);
    after(
        Duration.ofMillis(millis),
        () -> {
          world.trace("--- no longer: " + fault.description);
          fault.repair.run();
        });
  }

  private void after(Duration delay, Runnable action) {
    var _ =
        world.spawn(
            "fault",
            () -> {
              world.sleep(delay);
              action.run();
            });
  }

  private Fault randomFault() {
    Service sentinel = draw.of(deployment.sentinels);
    Group group = draw.of(deployment.groups);
    SimulatedRedis server = draw.of(group.servers());
    Host either = draw.oneIn(2) ? sentinel.host : server.host;
    return switch (draw.between(0, 17)) {
      case 0 -> killed(server);
      case 1 -> crashed(sentinel);
      case 2 -> crashAt(draw.of(CRASH_POINTS), 1);
      case 3 -> begin(server.host + " is frozen", server::freeze, server::thaw);
      case 4 -> begin(sentinel + " is frozen", sentinel::freeze, sentinel::thaw);
      case 5, 6 -> partition(List.of(either));
      case 7 -> cut(either, draw.oneIn(2) ? draw.of(deployment.sentinels).host : server.host);
      case 8 -> partition(draw.someOf(deployment.hosts()));
      case 9 -> wrongClock(sentinel.host);
      case 10 ->
          begin(
              sentinel + " has a full disk",
              () -> sentinel.disk.fillUpTo(0),
              sentinel.disk::freeForeignSpace);
      case 11 -> slowNetwork(draw.between(20, 820));
      case 12 ->
          begin(
              server.host + " is down and has lost its data",
              server::kill,
              server::startWithoutData);
      case 13 ->
          once(either + " loses its connections", () -> routesOf(either).forEach(Route::reset));
      case 14 ->
          once(
              server.host + " is misconfigured",
              () -> misconfigure(server, draw.of(group.servers())));
      case 15 -> begin("DNS fails", world.dns()::fail, world.dns()::repair);
      case 16 ->
          once(
              sentinel + " is told to fail over",
              () -> sentinel.call("SENTINEL", "FAILOVER", group.name()));
      default ->
          begin(
              server.host + " runs a script", () -> server.busy = true, () -> server.busy = false);
    };
  }

  private static Fault begin(String description, Runnable cause, Runnable repair) {
    cause.run();
    return new Fault(description, repair);
  }

  private static Fault once(String description, Runnable cause) {
    return begin(description, cause, () -> {});
  }

  private Fault killed(SimulatedRedis server) {
    server.kill();
    return down(server.host, server::isRunning, server::start);
  }

  private Fault crashed(Service sentinel) {
    sentinel.cutPower();
    return down(sentinel.host, sentinel::isRunning, sentinel::start);
  }

  private Fault down(Host host, BooleanSupplier isRunning, Runnable start) {
    return new Fault(
        host + " is down",
        () -> {
          if (!isRunning.getAsBoolean() && deployment.byName && draw.oneIn(2)) {
            host.moveTo(deployment.unusedAddress());
            world.dns().register(host);
          }
          start.run();
        });
  }

  /** Simulates an operator error: a replica is promoted or pointed at the wrong master. */
  private static void misconfigure(SimulatedRedis server, SimulatedRedis other) {
    if (other == server) {
      server.replication.promote();
    } else if (!server.replication.isMaster()) {
      server.replication.follow(other.announcedHost(), Host.PORT);
    }
  }

  private Fault crashAt(String point, int times) {
    crashPoint = point;
    crashesLeft = times;
    return new Fault("Sentinels crash at " + point, () -> crashesLeft = 0);
  }

  private void crashIfDue(Service sentinel, String event) {
    if (crashesLeft > 0 && event.contains(crashPoint)) {
      crashesLeft--;
      after(
          draw.oneIn(2) ? Duration.ZERO : draw.millis(1, 20),
          () -> inject(crashed(sentinel), draw.between(1, 1000)));
    }
  }

  private Stream<Route> routesOf(Host host) {
    return deployment.hosts().stream().map(other -> world.route(host, other));
  }

  private Fault slowNetwork(int millisMax) {
    List<Route> routes = deployment.hosts().stream().flatMap(this::routesOf).toList();
    routes.forEach(route -> route.delay(Duration.ofMillis(draw.between(0, millisMax))));
    return new Fault(
        "the network is slow", () -> routes.forEach(route -> route.delay(Duration.ofMillis(1))));
  }

  private Fault partition(List<Host> side) {
    List<Fault> parts = new ArrayList<>();
    for (Host here : side) {
      for (Host there : deployment.hosts()) {
        if (!side.contains(there)) {
          parts.add(cut(here, there));
          parts.add(cut(there, here));
        }
      }
    }
    return new Fault(side + " is partitioned", () -> parts.forEach(part -> part.repair.run()));
  }

  /** A route resumes in both directions when its last cut is repaired. */
  private Fault cut(Host from, Host to) {
    Route route = world.route(from, to);
    route.stallFrom(from);
    cuts.add(route);
    return new Fault(
        from + " cannot send to " + to,
        () -> {
          cuts.remove(route);
          if (!cuts.contains(route)) {
            route.resume();
          }
        });
  }

  private Fault wrongClock(Host host) {
    if (draw.oneIn(2)) {
      host.driftClock(draw.random().nextDouble(-0.01, 0.01));
      return new Fault("the clock of " + host + " drifts", () -> host.driftClock(0));
    }
    Duration jump = Duration.ofMillis(draw.between(-200_000, 200_000));
    host.jumpClock(jump);
    return new Fault(
        "the clock of " + host + " is off by " + jump, () -> host.jumpClock(jump.negated()));
  }
}
