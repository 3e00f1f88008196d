package dev.millrace.engine.simulation.failover;

import dev.millrace.engine.config.Mode;
import dev.millrace.engine.simulation.machine.Route;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A master, its replicas and their arbiters, with randomly chosen settings. */
final class Shard {
  static final Duration MAX_STALENESS = Duration.ofSeconds(4);

  final World world;
  final FailoverMechanism mechanism;
  final List<Member> members = new ArrayList<>();
  final Map<String, Version> versions = new HashMap<>();
  final int minReplicasToWrite;
  final boolean servesStaleData;

  Shard(World world, FailoverMechanism mechanism, Draw draw, int replicas) {
    this.world = world;
    this.mechanism = mechanism;
    minReplicasToWrite = replicas > 2 && draw.oneIn(2) ? 1 : 0;
    servesStaleData = draw.oneIn(4);
    versions.put("", new Version("", null, 0, Map.of()));
    List<String> directives = new ArrayList<>(mechanism.directives());
    directives.addAll(
        List.of(
            "databases 1",
            "save \"\"",
            "appendfsync " + draw.of("always", "everysec", "everysec", "everysec"),
            "aof-segment-size " + draw.of("32kb", "1mb"),
            "repl-backlog-size 16kb",
            "repl-diskless-sync-delay 0",
            "repl-diskless-load " + draw.of("swapdb", "disabled"),
            "repl-timeout " + draw.of("5", "60"),
            "repl-ping-replica-period 1",
            "replica-max-staleness " + MAX_STALENESS.toSeconds(),
            "replica-serve-stale-data " + (servesStaleData ? "yes" : "no"),
            "min-replicas-to-write " + minReplicasToWrite,
            "min-replicas-max-lag 3",
            "maxmemory-policy volatile-random",
            "shutdown-timeout 2"));
    world.trace("members have " + directives);
    for (int i = 0; i <= replicas; i++) {
      Service service =
          new Service(world, Character.toString('a' + i), Mode.STANDALONE, directives);
      members.add(new Member(world, service, versions));
    }
  }

  void start(Consumer<Member> onPromotion) throws Exception {
    for (Member member : members) {
      member.service.start();
      world.await(member + " is ready", Duration.ofSeconds(5), member.service::isReady);
    }
    mechanism.deploy(members, onPromotion);
  }

  /** The members and the arbiters. */
  List<Service> services() {
    return Stream.concat(
            members.stream().map(member -> member.service), mechanism.arbiters().stream())
        .toList();
  }

  Optional<Member> announcedBy(Service arbiter) {
    String address = mechanism.announcedBy(arbiter);
    return members.stream().filter(member -> member.address().equals(address)).findFirst();
  }

  Route route(Service one, Service other) {
    return world.route(one.host, other.host);
  }

  /** Whether the server responds, and has a route to every arbiter. */
  boolean isHealthy(Service service) {
    return service.isReady()
        && mechanism.arbiters().stream().noneMatch(arbiter -> route(service, arbiter).isStalled());
  }
}
