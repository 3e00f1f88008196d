package dev.millrace.engine.cluster.simulation;

import static dev.millrace.engine.simulation.InvariantViolation.unless;

import dev.millrace.engine.config.Mode;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The nodes of one run, with drawn settings. Times are in milliseconds. */
final class Deployment {
  /** How long CLUSTER FORGET bans a node. */
  static final int BAN_MILLIS = 20_000;

  final World world;
  final Draw draw;
  final int nodeTimeout;
  final boolean requiresFullCoverage;
  final List<Member> nodes = new ArrayList<>();
  final List<Member.Observer> observers = new ArrayList<>();
  private int addressesGiven;

  Deployment(World world, int size, int nodeTimeout) {
    this.world = world;
    this.nodeTimeout = nodeTimeout;
    draw = new Draw(world.random().split());
    requiresFullCoverage = !draw.oneIn(4);
    List<String> directives =
        List.of(
            "appendonly yes",
            "appendfsync always",
            "repl-ping-replica-period 1",
            "cluster-enabled yes",
            "cluster-blacklist-ttl " + BAN_MILLIS / 1_000,
            "cluster-node-timeout " + nodeTimeout,
            "cluster-replica-validity-factor " + draw.of("0", "10"),
            "cluster-migration-barrier " + draw.between(0, 2),
            "cluster-allow-replica-migration " + (draw.oneIn(5) ? "no" : "yes"),
            "cluster-require-full-coverage " + (requiresFullCoverage ? "yes" : "no"),
            "cluster-link-sendbuf-limit " + (draw.oneIn(5) ? 200_000 : 0));
    for (int i = 0; i < size; i++) {
      Service service =
          new Service(world, Character.toString('a' + i), Mode.STANDALONE, directives);
      service.host.driftClock(draw.random().nextDouble(-0.01, 0.01));
      nodes.add(new Member(service, observers, this::lagOf));
    }
  }

  private Duration lagOf(Host host) {
    for (Member node : nodes) {
      if (node.service.host == host) {
        return node.lag;
      }
    }
    return Duration.ZERO;
  }

  List<Member> where(Predicate<Member> wanted) {
    return nodes.stream().filter(wanted).toList();
  }

  List<Member> except(Member one) {
    return where(node -> node != one);
  }

  List<Member> owners() {
    return where(node -> node.self().hasSlots());
  }

  List<Member> replicas() {
    return where(node -> node.self().isReplica());
  }

  List<Member> replicasOf(Member master) {
    String id = master.id();
    return where(node -> node.self().master().equals(id));
  }

  String freeAddress() {
    return "10.0.2." + ++addressesGiven;
  }

  void sleep(int millis) {
    world.sleep(Duration.ofMillis(millis));
  }

  void sleepUpTo(int millis) {
    sleep(draw.between(0, millis));
  }

  void after(int millis, World.Task task) {
    var _ =
        world.spawn(
            "later",
            () -> {
              sleep(millis);
              task.run();
            });
  }

  /** Long enough to detect a failure, hold two elections and clear the FAIL flag. */
  int recoveryMillis() {
    return 15_000 + 6 * nodeTimeout;
  }

  void await(String what, BooleanSupplier condition) {
    awaitNoProblem(recoveryMillis(), () -> condition.getAsBoolean() ? null : what);
  }

  void awaitAgreement(List<Member> among, int millis) {
    awaitNoProblem(millis, () -> Agreement.firstProblem(among));
  }

  void awaitAgreement() {
    sleep(1_000);
    awaitAgreement(nodes, recoveryMillis());
  }

  private void awaitNoProblem(int millis, Supplier<@Nullable String> check) {
    long endNanos = world.nanos() + millis * 1_000_000L;
    int pause = 50;
    for (String problem = check.get(); problem != null; problem = check.get()) {
      unless(world.nanos() < endNanos, "still, after %d ms: %s", millis, problem);
      sleep(pause);
      pause = Math.min(2 * pause, 1_000);
    }
  }
}
