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

  /** Longer than any of the deployments needs for a failover. */
  private static final Duration SLOW_LOAD = Duration.ofSeconds(12);

  private static final int BALLAST_BYTES = 256 << 10;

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
  private final List<Observer> observers;
  private final Set<Enum<?>> reached = new LinkedHashSet<>();
  private final Set<Service> mistaken = new LinkedHashSet<>();
  private Service usualMaster;

  Life(World world, Deployment deployment, Plan plan, Draw draw, List<Observer> observers)
      throws Exception {
    this.observers = observers;
    this.world = world;
    this.deployment = deployment;
    this.plan = plan;
    this.draw = draw;
    operator = new Operator(world);
    nodes = new Nodes(world, deployment, plan, observers);
    dataset = new Dataset(operator, nodes);
    usualMaster = nodes.master();
  }

  /** Returns the parts of the plan that have taken place, and each {@link Return} that applies. */
  Set<Enum<?>> play() throws Exception {
    dataset.add(draw.between(40, 80));
    world.sleep(draw.millis(200, 2000));
    observe("the start");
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
    for (Observer observer : observers) {
      observer.observeEnd(view());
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
    observe(part.name());
  }

  private void observe(String after) throws Exception {
    // So that the end of a second falls between two writes, and replicas have asked for the list.
    world.sleep(draw.millis(1000, 2000));
    try {
      for (Observer observer : observers) {
        observer.observe(view());
      }
    } catch (AssertionError failure) {
      throw new AssertionError("after \"" + after + "\": " + failure.getMessage(), failure);
    }
  }

  private Observer.View view() {
    return new Observer.View(
        nodes.master(),
        nodes.replicas(),
        nodes.present().stream().filter(nodes::hasAof).toList(),
        nodes.away(),
        mistaken,
        dataset.keys(),
        dataset.changedMillis());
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
      case SLOW_LOAD -> loadSlowly(draw.of(nodes.replicas()));
      case SMALL_VOLUME -> returnToSmallVolume(master);
      case PEAK -> peak();
      case GROWTH -> dataset.add(draw.between(20, 200));
      case DRAIN -> dataset.deleteMost();
      case EXPIRY -> dataset.expireMost();
      case FLUSH -> dataset.flush();
    }
  }

  private void leave(Service node, Plan.Absence absence) throws Exception {
    leave(node, absence, draw.oneIn(2));
  }

  private void leave(Service node, Plan.Absence absence, boolean writesStray) throws Exception {
    boolean isMaster = node == nodes.master();
    List<Route> routes = nodes.routesOf(node);
    if (absence == Plan.Absence.STOPPED) {
      nodes.stop(node);
    } else {
      routes.forEach(Route::stall);
      if (isMaster && writesStray) {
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
      requireFetched(replica);
    }
  }

  /** A new node says why it stops fetching, and does not stop short of the default retention. */
  private void requireFetched(Service replica) throws Exception {
    Info info = Operator.info(replica, "replication");
    if (info.is("log_fetch_state", "limited")) {
      String reason = info.text("log_fetch_reason");
      long neededBytes =
          info.offset() - info.number("log_first_byte_offset") + info.number("log_fetch_bytes");
      boolean isWithinPeak =
          plan.hasDefaultRetention() && neededBytes < Nodes.AUTO_RETENTION_BYTES * 7 / 4;
      InvariantViolation.unless(
          !reason.isEmpty() && !(isWithinPeak && reason.contains("aof-retention-size")),
          "%s does not keep %d bytes for the absent: %s",
          replica,
          neededBytes,
          reason);
    }
  }

  /** A simulated peak is too short to postpone a rewrite, so the operator does that. */
  private void peak() throws Exception {
    List<Service> withAof = view().withAof();
    for (Service node : withAof) {
      operator.order(node, "CONFIG SET auto-aof-rewrite-percentage 0");
    }
    dataset.peak(Nodes.AUTO_RETENTION_BYTES * 5 / 4);
    for (Service node : withAof) {
      operator.order(node, "BGREWRITEAOF");
      operator.order(node, "CONFIG SET auto-aof-rewrite-percentage 100");
    }
    awaitRewrites(withAof);
  }

  private void awaitRewrites(List<Service> servers) throws Exception {
    for (Service node : servers) {
      operator.await(
          node + " has written its base",
          () -> {
            Info info = Operator.info(node, "persistence");
            return info.is("aof_rewrite_in_progress", "0") && info.is("aof_rewrite_scheduled", "0");
          });
    }
  }

  private void loadSlowly(Service replica) throws Exception {
    dataset.add(200);
    if (nodes.hasAof(replica)) {
      operator.order(replica, "BGREWRITEAOF");
      awaitRewrites(List.of(replica));
    }
    operator.order(replica, "CONFIG SET loading-process-events-interval-bytes 1024");
    setLoadDelay(replica, SLOW_LOAD.dividedBy(dataset.size()));
    nodes.stop(replica);
    nodes.leave(replica);
    replica.start();
    operator.await(replica + " is loading", () -> isLoadingAsReplica(replica));
    Service master = nodes.master();
    boolean crashes = !nodes.replicas().isEmpty() && !draw.oneIn(3);
    if (crashes) {
      leave(master, Plan.Absence.KILLED);
      nodes.settle();
    }
    operator.await(
        replica + " has loaded", () -> !isLoadingAsReplica(replica) && replica.isReady());
    nodes.rejoin(replica);
    setLoadDelay(replica, Duration.ZERO);
    if (crashes) {
      bringBack(master);
    }
  }

  private void setLoadDelay(Service node, Duration perKey) throws Exception {
    operator.order(node, "CONFIG SET key-load-delay " + perKey.toNanos() / 1000);
    operator.order(node, "CONFIG REWRITE");
  }

  private static boolean isLoadingAsReplica(Service replica) throws Exception {
    Info info = Operator.info(replica, "default");
    boolean isLoading = info.is("loading", "1");
    InvariantViolation.unless(!isLoading || !info.isMaster(), "%s loads as a master", replica);
    return isLoading;
  }

  /** Only pings and published messages put the former master ahead, so no write is at risk. */
  private void returnToSmallVolume(Service master) throws Exception {
    dataset.addBallast(BALLAST_BYTES, draw.random());
    awaitRewrites(nodes.present());
    master.disk.fillUpTo(BALLAST_BYTES * 3 / 2);
    leave(master, Plan.Absence.PARTITIONED, false);
    nodes.settle();
    bringBack(master);
    nodes.settle();
    master.disk.freeForeignSpace();
    dataset.dropBallast();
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
