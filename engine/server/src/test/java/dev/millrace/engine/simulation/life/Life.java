package dev.millrace.engine.simulation.life;

import dev.millrace.engine.simulation.InvariantViolation;
import dev.millrace.engine.simulation.machine.Route;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import dev.millrace.engine.simulation.scenario.Info;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Plays a {@link Plan}, and checks the roles and the data after each step. */
final class Life {
  /** Longer than a replica's delay before an election, and than its pause between two syncs. */
  private static final Duration AFTERMATH = Duration.ofSeconds(4);

  /** What a node finds when it returns. */
  enum Return {
    TO_ANOTHER_MASTER,
    TO_UNDER_HALF_OF_ITS_KEYS,
    WITH_A_FULL_SYNC,
    WITHOUT_A_FULL_SYNC,
    /** A promoted node lists it as able to resume, and it does. */
    COVERED_BY_ANOTHER_MASTER
  }

  private final World world;
  private final Deployment deployment;
  private final Plan plan;
  private final Draw draw;
  private final Operator operator;
  private final Nodes nodes;
  private final Dataset dataset;
  private final Set<Enum<?>> reached = new LinkedHashSet<>();
  private Service usualMaster;

  Life(World world, Deployment deployment, Plan plan, Draw draw) throws Exception {
    this.world = world;
    this.deployment = deployment;
    this.plan = plan;
    this.draw = draw;
    operator = new Operator(world);
    nodes = new Nodes(world, deployment, plan);
    dataset = new Dataset(operator, nodes);
    usualMaster = nodes.master();
  }

  /** Returns the parts of the plan that have taken place, and each {@link Return} that applies. */
  Set<Enum<?>> play() throws Exception {
    dataset.add(draw.between(40, 80));
    world.sleep(draw.millis(200, 2000));
    Service firstMaster = nodes.master();
    int keysBefore = dataset.size();
    Service absentee =
        plan.absentee() == Plan.Role.MASTER ? firstMaster : draw.of(nodes.replicas());
    step(plan.absence(), () -> leave(absentee, plan.absence()));
    usualMaster = nodes.master();
    for (Event event : plan.events()) {
      if (isPossible(event)) {
        step(event, () -> play(event));
      }
    }
    reached.addAll(plan.nodes());
    reached.add(plan.absentee());
    if (nodes.master() != firstMaster) {
      reached.add(Return.TO_ANOTHER_MASTER);
    }
    if (2 * dataset.size() < keysBefore) {
      reached.add(Return.TO_UNDER_HALF_OF_ITS_KEYS);
    }
    long before = nodes.fullSyncsBeside(absentee);
    boolean isCovered = nodes.isShownAsCovered(absentee);
    step(absentee + " returns", () -> bringBack(absentee));
    step("the aftermath", () -> world.sleep(AFTERMATH));
    long fullSyncs = nodes.fullSyncsBeside(absentee) - before;
    InvariantViolation.unless(fullSyncs <= 1, "the return took %d full syncs", fullSyncs);
    if (isCovered) {
      requireResumed(absentee, fullSyncs, firstMaster);
    }
    reached.add(fullSyncs == 0 ? Return.WITHOUT_A_FULL_SYNC : Return.WITH_A_FULL_SYNC);
    return reached;
  }

  /**
   * A node that the master has shown as covered gets a full sync only for a reason of its own: it
   * has lost its position in a crash, or is a former master that cannot roll back.
   */
  private void requireResumed(Service absentee, long fullSyncs, Service firstMaster)
      throws Exception {
    if (!nodes.hasAof(absentee) && plan.absence() == Plan.Absence.KILLED) {
      return;
    }
    String decision = Operator.info(nodes.master(), "replication").text("last_resync");
    boolean isFormerMaster = plan.absentee() == Plan.Role.MASTER;
    InvariantViolation.unless(
        fullSyncs == 0 || (isFormerMaster && !decision.contains("(BEFORE_")),
        "%s was shown as covered, and got a full sync: %s",
        absentee,
        decision);
    if (fullSyncs == 0 && nodes.master() != firstMaster) {
      reached.add(Return.COVERED_BY_ANOTHER_MASTER);
    }
  }

  private void step(Enum<?> part, World.Task task) throws Exception {
    step(part.name(), task);
    reached.add(part);
  }

  private void step(String name, World.Task task) throws Exception {
    world.trace("=== " + name);
    try {
      task.run();
      nodes.settle();
      dataset.check();
      if (!draw.oneIn(4)) {
        dataset.add(1);
      }
    } catch (AssertionError failure) {
      throw new AssertionError("at \"" + name + "\": " + failure.getMessage(), failure);
    }
  }

  private boolean isPossible(Event event) {
    return switch (event) {
      case FAILBACK -> nodes.replicas().contains(usualMaster);
      case ARBITER_RESTART -> !deployment.arbiters().isEmpty();
      default -> true;
    };
  }

  private void play(Event event) throws Exception {
    Service master = nodes.master();
    switch (event) {
      case FAILOVER -> handOver(draw.of(nodes.replicas()));
      case FAILBACK -> handOver(usualMaster);
      case CRASH, LONG_CRASH -> {
        leave(master, Plan.Absence.KILLED);
        nodes.settle();
        if (event == Event.LONG_CRASH) {
          passRetention();
        }
        bringBack(master);
      }
      case EMPTY_MASTER -> {
        master.wipe();
        replaceMaster();
        nodes.start(master);
        deployment.assignRoles(successor(), nodes.otherThan(successor()));
      }
      case MASTER_RESTART -> restart(List.of(master));
      case REPLICA_RESTART -> restart(draw.someOf(nodes.replicas()));
      case REPLACEMENT -> replace(draw.of(nodes.replicas()));
      case ARBITER_RESTART -> restart(deployment.arbiters());
      case RETENTION -> passRetention();
      case GROWTH -> dataset.add(draw.between(20, 200));
      case DRAIN -> dataset.deleteMost();
      case EXPIRY -> dataset.expireMost();
      case FLUSH -> dataset.flush();
    }
  }

  private void leave(Service node, Plan.Absence absence) throws Exception {
    boolean isMaster = node == nodes.master();
    List<Route> routes = nodes.routesOf(node);
    if (absence == Plan.Absence.STOPPED) {
      nodes.stop(node);
    } else {
      routes.forEach(Route::stall);
      if (isMaster && draw.oneIn(2)) {
        dataset.writeStray(node);
      }
      if (absence == Plan.Absence.KILLED) {
        node.kill();
        routes.forEach(Route::reset);
        routes.forEach(Route::resume);
      }
    }
    nodes.leave(node);
    if (isMaster) {
      replaceMaster();
    }
  }

  private void replaceMaster() throws Exception {
    List<Service> survivors = nodes.replicas();
    deployment.assignRoles(successor(), survivors.subList(1, survivors.size()));
  }

  /** The replica that an operator would promote. */
  private Service successor() {
    return nodes.replicas().getFirst();
  }

  /**
   * An operator assigns the node's role before it reaches the others. The links of a partitioned
   * node return one by one.
   */
  private void bringBack(Service node) throws Exception {
    boolean wasPartitioned = node.isRunning();
    List<Route> routes = new ArrayList<>(nodes.routesOf(node));
    routes.forEach(Route::stall);
    nodes.rejoin(node);
    Collections.shuffle(routes, draw.random());
    for (Route route : routes) {
      route.reset();
      route.resume();
      world.sleep(wasPartitioned ? draw.millis(1, 2000) : Duration.ZERO);
    }
  }

  /** An operator does not always wait until the new node has fetched its history. */
  private void replace(Service replica) throws Exception {
    nodes.replace(replica);
    if (!draw.oneIn(3)) {
      operator.await(
          replica + " has fetched what it can",
          () -> {
            Info info = Operator.info(replica, "replication");
            return info.isLinkUp()
                && !info.is("log_covers_replicas", "-1")
                && info.text("log_fetch_state").matches("none|limited|off");
          });
    }
  }

  private void handOver(Service successor) throws Exception {
    deployment.handOver(nodes.master(), successor);
    operator.await(
        successor + " is the master", () -> Operator.info(successor, "replication").isMaster());
    deployment.assignRoles(successor, nodes.otherThan(successor));
  }

  private void restart(List<Service> servers) throws Exception {
    for (Service server : servers) {
      nodes.stop(server);
    }
    world.sleep(draw.millis(10, 3000));
    for (Service server : servers) {
      nodes.start(server);
    }
  }

  private void passRetention() throws Exception {
    dataset.add(1);
    long offset = Operator.info(nodes.master(), "replication").offset();
    for (Service node : nodes.present()) {
      operator.await(node + " drops offset " + offset, () -> hasDropped(node, offset));
    }
  }

  private boolean hasDropped(Service node, long offset) throws Exception {
    Info info = Operator.info(node, "replication");
    if (List.of("repl_backlog_first_byte_offset", "log_first_byte_offset").stream()
        .allMatch(field -> info.text(field).isEmpty() || info.number(field) > offset)) {
      return true;
    }
    dataset.pad();
    world.sleep(Duration.ofMillis(500));
    return false;
  }
}
