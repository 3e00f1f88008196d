package dev.millrace.engine.cluster.simulation;

import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Route;
import dev.millrace.engine.simulation.scenario.Draw;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Injects faults. Each ends after its time in milliseconds, or at {@link #repairAll}. */
final class Faults implements Member.Observer {
  /** The moments at which a node can be made to crash. */
  enum CrashPoint {
    ASKS_FOR_VOTES,
    VOTES,
    HANDS_OVER,
    CORRECTS,
    SAVES,
    OBEYS,
    IS_PROMOTED
  }

  private record Cut(Host from, Host to) {}

  private final Deployment cluster;
  private final Draw draw;
  private final List<Runnable> repairs = new ArrayList<>();

  /** Holds a cut once for each fault that makes it. */
  private final List<Cut> cuts = new ArrayList<>();

  private CrashPoint crashPoint = CrashPoint.VOTES;
  private int crashesLeft;

  Faults(Deployment cluster) {
    this.cluster = cluster;
    draw = cluster.draw.split();
  }

  void injectAny(int withinMillis) {
    Member node = draw.of(cluster.nodes);
    int millis = draw.between(0, withinMillis);
    switch (draw.between(0, 17)) {
      case 0, 1, 2 -> kill(node, millis);
      case 3 -> crashAt(draw.of(List.of(CrashPoint.values())), 1);
      case 4, 5 -> freeze(node, millis);
      case 6, 7 -> partition(List.of(node), cluster.nodes, millis);
      case 8 -> cut(List.of(node), cluster.nodes, millis);
      case 9 -> cut(cluster.nodes, List.of(node), millis);
      case 10 -> cut(List.of(node), List.of(draw.of(cluster.nodes)), millis);
      case 11, 12 -> {
        List<Member> side = cluster.where(_ -> draw.oneIn(2));
        partition(side, cluster.where(other -> !side.contains(other)), millis);
      }
      case 13 -> slowDisk(node, millis);
      case 14 -> {
        node.service.disk.fillUpTo(0);
        lasts(millis, node + " has a full disk", node.service.disk::freeForeignSpace);
      }
      case 15 -> slowNetwork(draw.between(20, 800), millis);
      case 16 -> lag(node, draw.between(0, 5_000), millis);
      default -> resetConnections(node);
    }
  }

  private void lasts(int millis, String fault, Runnable repair) {
    cluster.world.trace("--- for " + millis + " ms: " + fault);
    repairs.add(repair);
    cluster.after(
        millis,
        () -> {
          if (repairs.remove(repair)) {
            repair.run();
          }
        });
  }

  void repairAll() {
    crashesLeft = 0;
    while (!repairs.isEmpty()) {
      repairs.removeFirst().run();
    }
    // A node cannot start on a full disk.
    cluster.sleep(100);
    cluster.nodes.forEach(node -> node.service.start());
  }

  /** Kills a node, which may return at another address. Does not return on one of its threads. */
  void kill(Member node, int millis) {
    lasts(
        millis,
        node + " is down",
        () -> {
          if (!node.service.isRunning() && draw.oneIn(5)) {
            node.service.host.moveTo(cluster.freeAddress());
          }
          node.service.start();
        });
    node.service.kill();
  }

  void resetConnections(Member node) {
    cluster.world.trace("--- " + node + " loses its connections");
    routesOf(node).forEach(Route::reset);
  }

  void freeze(Member node, int millis) {
    node.service.freeze();
    lasts(millis, node + " is frozen", node.service::thaw);
  }

  void slowDisk(Member node, int millis) {
    node.service.disk.device().slowDown(draw.between(50, 1_000));
    lasts(millis, node + " has a slow disk", node.service.disk.device()::repair);
  }

  void lag(Member node, int lagMillis, int millis) {
    node.lag = Duration.ofMillis(lagMillis);
    lasts(millis, node + " lags by " + node.lag, () -> node.lag = Duration.ZERO);
  }

  void slowNetwork(int delayMillis, int millis) {
    delayUpTo(delayMillis);
    lasts(millis, "delays of up to " + delayMillis + " ms", this::usualDelays);
  }

  void usualDelays() {
    delayUpTo(3);
  }

  private void delayUpTo(int millis) {
    cluster.nodes.stream()
        .flatMap(this::routesOf)
        .forEach(
            route -> route.delay(Duration.ofNanos(1_000L * draw.between(100, millis * 1_000))));
  }

  private Stream<Route> routesOf(Member node) {
    return cluster.except(node).stream()
        .map(other -> cluster.world.route(node.service.host, other.service.host));
  }

  void partition(List<Member> side, List<Member> others, int millis) {
    cut(side, others, millis);
    cut(others, side, millis);
  }

  /** A one-way partition. */
  void cut(List<Member> senders, List<Member> receivers, int millis) {
    List<Cut> added = new ArrayList<>();
    for (Member from : senders) {
      receivers.stream()
          .filter(to -> to != from)
          .forEach(to -> added.add(new Cut(from.service.host, to.service.host)));
    }
    cuts.addAll(added);
    stallCutRoutes();
    lasts(
        millis,
        receivers + " do not hear " + senders,
        () -> {
          added.forEach(cuts::remove);
          added.stream()
              .filter(cut -> !cuts.contains(cut))
              .forEach(cut -> cluster.world.route(cut.from, cut.to).resume());
          stallCutRoutes();
        });
  }

  private void stallCutRoutes() {
    cuts.forEach(cut -> cluster.world.route(cut.from, cut.to).stallFrom(cut.from));
  }

  /** Crashes the next {@code count} nodes that reach the point. Most restart at once. */
  void crashAt(CrashPoint point, int count) {
    crashPoint = point;
    crashesLeft = count;
  }

  void reached(Member node, CrashPoint point) {
    if (crashesLeft > 0 && point == crashPoint) {
      crashesLeft--;
      cluster.world.trace("--- " + node + " crashes as it " + point);
      int millis = draw.between(1, draw.oneIn(4) ? 3_000 : 50);
      if (draw.oneIn(2)) {
        kill(node, millis);
      } else {
        cluster.after(draw.between(0, 20), () -> kill(node, millis));
      }
    }
  }

  @Override
  public void sent(Member node, Host to, Packet packet) {
    switch (packet.type()) {
      case VOTE_REQUEST -> reached(node, CrashPoint.ASKS_FOR_VOTES);
      case VOTE -> reached(node, CrashPoint.VOTES);
      case HANDOVER -> reached(node, CrashPoint.HANDS_OVER);
      case UPDATE -> reached(node, CrashPoint.CORRECTS);
      default -> {}
    }
  }

  @Override
  public void saved(Member node, NodeTable before, NodeTable now) {
    reached(node, CrashPoint.SAVES);
  }

  @Override
  public void logged(Member node, String line) {
    if (line.contains("Promoted to master")) {
      reached(node, CrashPoint.IS_PROMOTED);
    }
  }
}
