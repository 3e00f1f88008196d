package dev.millrace.engine.simulation.machine;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.StreamBounds;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.net.ProcessMemory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One deterministic simulation, driven by a seed. It holds the hosts, the network between them and
 * the virtual clock. Only one simulation runs at a time.
 */
public final class World {
  private static final int TRACE_LINES = 60;
  private static final int CONNECT_MILLIS = 10_000;
  private static final long STACK_BYTES = 64L << 20;
  private static final Duration REAL_TIME_PER_STEP_MAX = Duration.ofMinutes(1);
  private static final Duration VIRTUAL_TIME_MAX = Duration.ofHours(6);
  private static final long POLL_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * The main task of a simulation. It runs on a simulated thread, so it may block. When it returns,
   * the other tasks end, and each server that still runs must pass its {@link Audit}.
   */
  @FunctionalInterface
  public interface Scenario {
    void play(World world) throws Exception;
  }

  /** Work for a simulated thread. */
  @FunctionalInterface
  public interface Task {
    void run() throws Exception;
  }

  /** A condition that a task waits for. Evaluating it may block. */
  @FunctionalInterface
  public interface Condition {
    boolean holds() throws Exception;
  }

  private static @Nullable World running;

  final Scheduler scheduler;
  final List<Program> programs = new ArrayList<>();
  private final long seed;
  private final Trace trace = new Trace();
  private final SplittableRandom seeds;
  private final SplittableRandom random;
  private final List<Host> hosts = new ArrayList<>();
  private final Map<Set<Host>, Route> routes = new HashMap<>();
  private final Dns dns = new Dns();
  private final Program tasks;
  private final Host clients;
  private final SimulatedNetwork clientSockets;

  private World(long seed) {
    this.seed = seed;
    seeds = new SplittableRandom(seed);
    random = seeds.split();
    scheduler = new Scheduler(seeds.split(), trace);
    tasks = newProgram("scenario");
    clients = new Host(this, "clients", "10.0.1.1", 0);
    clientSockets = new SimulatedNetwork(this, clients);
  }

  /**
   * Runs a scenario with the given seed, and returns the trace.
   *
   * @throws AssertionError if a task or a server thread throws, or if a server logs an unexpected
   *     exception as an error; the message includes the end of the trace
   */
  public static synchronized Trace run(long seed, Scenario scenario) {
    World world = new World(seed);
    running = world;
    Thread carrier =
        Thread.ofPlatform()
            .daemon()
            .name("simulation")
            .stackSize(STACK_BYTES)
            .start(() -> world.play(scenario));
    world.watch(carrier);
    running = null;
    Throwable failure = world.scheduler.failure();
    if (failure != null) {
      throw new AssertionError(
          "seed %d failed: %s\n%s\nReplay it with -Dmillrace.seed=%d; -Dmillrace.trace=true prints the whole trace."
              .formatted(seed, failure.getMessage(), world.trace.tail(TRACE_LINES), seed),
          failure);
    }
    return world.trace;
  }

  static World current() {
    return Objects.requireNonNull(running, "the test is not @Simulated");
  }

  private void play(Scenario scenario) {
    scheduler.begin();
    try (Interception _ = new Interception(this)) {
      complete(tasks, () -> scenario.play(this));
      tasks.end();
      complete(newProgram("audit"), this::audit);
    } catch (RuntimeException | Error e) {
      scheduler.fail(e);
    } finally {
      programs.forEach(Program::end);
      programs.forEach(Program::free);
    }
  }

  private void complete(Program program, Task task) {
    Future<?> done = spawn(program, program.name(), task);
    while (!done.isDone() && scheduler.failure() == null) {
      if (!scheduler.step() || nanos() > VIRTUAL_TIME_MAX.toNanos()) {
        scheduler.fail(Scheduler.errorAt(program.fibers.iterator().next(), "waits forever"));
      }
    }
  }

  /** Expiry comes first, because a leader that has lost its followers may not write. */
  private void audit() {
    trace("the audit begins");
    List<Node> nodes = hosts.stream().flatMap(host -> host.node().stream()).toList();
    nodes.forEach(Node::auditExpiry);
    nodes.forEach(Node::auditResources);
  }

  /**
   * Waits for the simulation to finish. Fails the simulation if a simulated thread runs for too
   * long without yielding.
   */
  private void watch(Thread carrier) {
    try {
      for (long steps = 0; !carrier.join(REAL_TIME_PER_STEP_MAX); steps = scheduler.steps()) {
        Fiber running = scheduler.running();
        if (steps == scheduler.steps() && running != null) {
          scheduler.fail(Scheduler.errorAt(running, "spins, or blocks outside the simulation"));
          return;
        }
      }
    } catch (InterruptedException e) {
      scheduler.fail(e);
      Thread.currentThread().interrupt();
    }
  }

  public long seed() {
    return seed;
  }

  /** The scenario's random generator, separate from those of the scheduler and the servers. */
  public SplittableRandom random() {
    return random;
  }

  /** Returns the virtual time since the simulation started, in nanoseconds. */
  public long nanos() {
    return scheduler.nanos();
  }

  /** Blocks the calling simulated thread for the given virtual time, like a system call. */
  public void sleep(Duration duration) {
    scheduler.sleep(duration.toNanos());
  }

  /** Starts a task on a new simulated thread. If the task throws, the simulation fails. */
  public Future<?> spawn(String name, Task task) {
    return spawn(tasks, name, task);
  }

  Future<?> spawn(Program program, String name, Task task) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    scheduler
        .newThread(
            program,
            name,
            () -> {
              try {
                task.run();
                done.complete(true);
              } catch (Exception | AssertionError e) {
                scheduler.fail(e);
              }
            })
        .start();
    return done;
  }

  /** Polls the condition with backoff, and fails on timeout. */
  public void await(String what, Duration limit, Condition condition) throws Exception {
    long startNanos = nanos();
    while (!condition.holds()) {
      long waitedNanos = nanos() - startNanos;
      if (waitedNanos > limit.toNanos()) {
        throw new AssertionError("waited more than " + limit + " for this: " + what);
      }
      scheduler.sleep(Math.clamp(waitedNanos / 2, POLL_NANOS_MAX / 100, POLL_NANOS_MAX));
    }
  }

  public void trace(String line) {
    trace.add(nanos(), line);
  }

  /** Adds a host. Hosts get consecutive addresses, starting at 10.0.0.1. */
  public Host host(String name) {
    long uptimeNanos = seeds.nextLong(Duration.ofDays(100).toNanos());
    hosts.add(new Host(this, name, "10.0.0." + (hosts.size() + 1), uptimeNanos));
    return hosts.getLast();
  }

  /** Adds a host with a generated name: "a" for the first host, "b" for the second, and so on. */
  Host host() {
    return host(Character.toString('a' + hosts.size()));
  }

  /** Returns the host on which the clients created by {@link #connect} run. */
  public Host clients() {
    return clients;
  }

  /** The machine on which a tool runs as one of the {@link #clients}. */
  public Machine newClientMachine() {
    return new Machine(
        newEnvironment(clients, tasks), clientSockets, ProcessMemory.SYSTEM, StreamBounds.DEFAULT);
  }

  public Dns dns() {
    return dns;
  }

  public Route route(Host one, Host other) {
    return routes.computeIfAbsent(Set.copyOf(List.of(one, other)), _ -> new Route(scheduler));
  }

  /** Connects a client to the server on the given host. Throws if no server listens there. */
  public RespClient connect(Host host) throws IOException {
    return new RespClient(socketTo(host), host.name());
  }

  BlockingSocket socketTo(Host host) throws IOException {
    BlockingSocket socket = new BlockingSocket(clientSockets);
    socket.connect(
        new InetSocketAddress(InetAddress.ofLiteral(host.address()), Host.PORT), CONNECT_MILLIS);
    return socket;
  }

  Host hostAt(InetAddress address) throws NoRouteToHostException {
    return hosts.stream()
        .filter(host -> host.address().equals(address.getHostAddress()))
        .findFirst()
        .orElseThrow(() -> new NoRouteToHostException("No route to host"));
  }

  Program newProgram(String name) {
    programs.add(new Program(name));
    return programs.getLast();
  }

  Environment newEnvironment(Host host, Program program) {
    return new SimulatedEnvironment(scheduler, host, program, seeds.split());
  }

  void log(Program program, String line) {
    program.log.add(line);
    trace(program.name() + ": " + line);
    try {
      program.logListeners.forEach(listener -> listener.accept(line));
    } catch (AssertionError e) {
      scheduler.fail(e);
    }
  }
}
