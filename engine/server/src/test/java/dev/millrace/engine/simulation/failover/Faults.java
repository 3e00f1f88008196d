package dev.millrace.engine.simulation.failover;

import dev.millrace.engine.simulation.disk.Device;
import dev.millrace.engine.simulation.machine.Route;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.scenario.Draw;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Injects faults of processes, links, disks and clocks. Each lasts until it is repaired. */
final class Faults {
  /** Parts of server log lines that mark the steps of an election. */
  private static final Pattern ELECTION_STEP =
      Pattern.compile(
          "\\+(vote-for|elected|selected|failover-state|promoted|slave-reconf|switch)|[Ff]ailover (auth|election)");

  /** An injected fault. */
  final class Fault {
    private final String description;
    private final Runnable undo;

    private Fault(String description, Runnable undo) {
      this.description = description;
      this.undo = undo;
      shard.world.trace("--- " + description);
      active.add(this);
    }

    void repair() {
      if (active.remove(this)) {
        shard.world.trace("--- no longer: " + description);
        undo.run();
      }
    }
  }

  private final Shard shard;
  private final Model model;
  private final Draw draw;
  private final List<Fault> active = new ArrayList<>();

  /** Holds a route once for each fault that cuts it. */
  private final List<Route> cuts = new ArrayList<>();

  private int electionStepsToCrash;

  Faults(Shard shard, Model model, Draw draw) {
    this.shard = shard;
    this.model = model;
    this.draw = draw;
    for (Service service : shard.services()) {
      service.onLogLine(line -> {
        if (electionStepsToCrash > 0
            && ELECTION_STEP.matcher(line).find()
            && --electionStepsToCrash == 0) {
          var _ =
              shard.world.spawn(
                  "crash",
                  () -> {
                    shard.world.sleep(draw.millis(1, 20));
                    crash(service).repair();
                  });
        }
      });
    }
  }

  void repairAll() {
    List.copyOf(active).forEach(Fault::repair);
  }

  /** Takes a server away from all others, in any way that keeps its volume. */
  Fault lose(Service service) {
    return switch (draw.between(1, 6)) {
      case 1, 2 -> kill(service);
      case 3 -> crash(service);
      case 4 -> stop(service);
      case 5 -> freeze(service);
      default -> cut(List.of(service), shard.services());
    };
  }

  /** Keeps a replica from its master, in any way. */
  Fault detach(Member replica) {
    return draw.oneIn(4) ? cutFromMaster(replica) : lose(replica.service);
  }

  Fault cutFromMaster(Member replica) {
    return cut(List.of(replica.service), List.of(model.master().service));
  }

  Fault kill(Service service) {
    service.kill();
    return new Fault(service + " is down", service::start);
  }

  Fault stop(Service service) {
    service.terminate();
    for (int i = 0; i < 100 && service.isRunning(); i++) {
      shard.world.sleep(Duration.ofMillis(50));
    }
    return kill(service);
  }

  private Fault crash(Service service) {
    service.cutPower();
    model.lostFiles(service);
    return new Fault(service + " has no power", service::start);
  }

  Fault wipe(Service service) {
    service.wipe();
    model.lostFiles(service);
    return new Fault(service + " is down and has lost its data", service::start);
  }

  Fault freeze(Service service) {
    service.freeze();
    return new Fault(service + " is frozen", service::thaw);
  }

  /** Cuts the routes from one side to those of the others that are not on that side. */
  Fault cut(List<Service> side, List<Service> others) {
    List<Route> routes =
        others.stream()
            .filter(other -> !side.contains(other))
            .flatMap(other -> side.stream().map(one -> shard.route(one, other)))
            .toList();
    boolean isSilent = draw.oneIn(2);
    routes.forEach(isSilent ? Route::stall : Route::remove);
    if (!isSilent && draw.oneIn(2)) {
      routes.forEach(Route::reset);
    }
    return partition(
        side + (isSilent ? " is partitioned from " : " has no route to ") + others, routes);
  }

  private Fault cutOneWay(Service service) {
    boolean isMute = draw.oneIn(2);
    List<Service> others =
        draw.someOf(shard.services().stream().filter(other -> other != service).toList());
    others.forEach(other -> shard.route(service, other).stallFrom((isMute ? service : other).host));
    return partition(
        service + (isMute ? " cannot send to " : " cannot receive from ") + others,
        others.stream().map(other -> shard.route(service, other)).toList());
  }

  private Fault partition(String description, List<Route> routes) {
    cuts.addAll(routes);
    return new Fault(
        description,
        () -> {
          routes.forEach(cuts::remove);
          routes.stream().filter(route -> !cuts.contains(route)).forEach(Route::resume);
        });
  }

  /** Injects brief faults of a few random kinds, one after another, until it is repaired. */
  Fault noise() {
    List<Function<Service, Fault>> kinds =
        draw.someOf(
            List.of(
                this::lose,
                this::split,
                this::cutOneWay,
                this::slowLinks,
                this::resetLinks,
                this::badDisk,
                this::jumpClock,
                _ -> crashInElection()));
    List<Fault> injected = new ArrayList<>();
    Fault noise = new Fault("random faults", () -> injected.forEach(Fault::repair));
    var _ =
        shard.world.spawn(
            "noise",
            () -> {
              while (active.contains(noise)) {
                injected.add(draw.of(kinds).apply(draw.of(shard.services())));
                if (active.contains(noise)) {
                  shard.world.sleep(draw.millis(200, 6000));
                }
                injected.getLast().repair();
                shard.world.sleep(draw.millis(100, 3000));
              }
            });
    return noise;
  }

  /** Makes a server lose power at a random step of an election, and start again at once. */
  Fault crashInElection() {
    electionStepsToCrash = draw.logUniform(1, 12);
    return new Fault("a server will crash in an election", () -> electionStepsToCrash = 0);
  }

  private Fault split(Service service) {
    return cut(
        shard.services().stream().filter(other -> other == service || draw.oneIn(3)).toList(),
        draw.oneIn(2) ? shard.services() : draw.someOf(shard.services()));
  }

  private List<Route> routesOf(Service service) {
    return shard.services().stream().map(other -> shard.route(service, other)).toList();
  }

  private Fault slowLinks(Service service) {
    Duration delay = draw.millis(5, 400);
    routesOf(service).forEach(route -> route.delay(delay));
    return new Fault(
        service + " has a delay of " + delay,
        () -> routesOf(service).forEach(route -> route.delay(Duration.ofNanos(100_000))));
  }

  private Fault resetLinks(Service service) {
    routesOf(service).forEach(Route::reset);
    return new Fault(service + " loses its connections", () -> {});
  }

  private Fault badDisk(Service service) {
    Device device = service.disk.device();
    String kind = draw.of("slow", "hung", "full", "failing");
    switch (kind) {
      case "slow" -> device.slowDown(draw.logUniform(10, 300));
      case "hung" -> device.hangAfter(draw.between(0, 10));
      case "full" -> service.disk.fillUpTo(0);
      default -> device.fail(draw.of(List.of(Device.Operation.values())));
    }
    return new Fault(
        service + " has a " + kind + " disk",
        () -> {
          device.repair();
          service.disk.freeForeignSpace();
          model.lostFiles(service);
        });
  }

  Fault jumpClock(Service service) {
    Duration jump = draw.millis(100, 200_000).multipliedBy(draw.oneIn(2) ? 1 : -1);
    service.host.jumpClock(jump);
    return new Fault("the clock of " + service + " jumps by " + jump, () -> {});
  }
}
