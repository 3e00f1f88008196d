package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.server.Insight;
import dev.millrace.engine.simulation.machine.Trace;
import dev.millrace.engine.simulation.machine.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;

/** One run of the simulation. The seed determines the servers, the workload and the faults. */
final class ServerScenario {
  private final World world;
  private final PluginWorkload plugins;
  private final Draw draw;
  private final Deployment deployment;
  private final Witness witness;
  private final Checks checks;
  private final Map<Member, CrashSafeReads> crashes = new HashMap<>();

  private ServerScenario(World world, Coverage coverage, PluginWorkload plugins) {
    this.world = world;
    this.plugins = plugins;
    draw = new Draw(world.random().split());
    deployment = new Deployment(world, draw);
    witness = new Witness(world, deployment, draw.split());
    checks =
        new Checks(
            new Model(coverage.tally()),
            new ResyncRules(world, deployment, coverage.tally()),
            new AgeBounds(world, coverage),
            coverage);
  }

  /** Adds to a scenario before its servers start. */
  interface Extension {
    void attach(World world, Deployment deployment, Checks checks) throws IOException;
  }

  static Trace run(long seed, Coverage coverage, PluginWorkload plugins) {
    return run(seed, coverage, plugins, (_, _, _) -> {});
  }

  /** Runs one seed and then checks the observations against the model. */
  static Trace run(long seed, Coverage coverage, PluginWorkload plugins, Extension extension) {
    List<Model> played = new ArrayList<>();
    Trace trace =
        World.run(
            seed,
            world -> {
              ServerScenario scenario = new ServerScenario(world, coverage, plugins);
              played.add(scenario.checks.model());
              extension.attach(world, scenario.deployment, scenario.checks);
              scenario.play();
            });
    try {
      played.getFirst().verify();
    } catch (IOException | AssertionError e) {
      throw new AssertionError(
          "seed %d failed: %s\nReplay it with -Dmillrace.seed=%d -Dmillrace.trace=true."
              .formatted(seed, e.getMessage(), seed),
          e);
    }
    return trace;
  }

  private void play() {
    Draw patience = new Draw(world.random().split());
    ResumptionRules _ = new ResumptionRules(world, deployment, checks.coverage());
    for (Member member : deployment.members()) {
      member.onLogLine(checks.coverage()::record);
      member.onLogLine(new TimeoutRules(world, deployment, checks.coverage(), member)::logged);
      DiskAges ages = new DiskAges(world, member, checks.tally());
      Watcher _ = new Watcher(world, deployment, checks, member, ages);
      member.onServer(server -> new Wiretap(world, deployment, checks, member, server).attach());
      crashes.put(member, new CrashSafeReads(world, member, checks));
      Scans _ = new Scans(world, deployment, checks, member, draw.split());
      if (draw.oneIn(2)) {
        member.onServer(Insight::defragmentMoreBlocks);
      }
      Reads reads = new Reads(checks, member, draw.split());
      var _ = world.spawn("supervisor of " + member, member::supervise);
      var _ =
          world.spawn(
              "monitor of " + member,
              new Monitor(world, deployment, checks, member, ages, reads)::run);
    }
    Duration duration = Duration.ofSeconds(draw.logUniform(4, 30));
    Pacer pacer = new Pacer(world, duration.toNanos());
    Operator operator = new Operator(world, deployment, witness, draw.split());
    List<Future<?>> tasks = new ArrayList<>();
    Faults faults = new Faults(world, deployment, witness, draw.split(), pacer, checks.coverage());
    List<Runnable> disturbances = new ArrayList<>();
    for (List<List<Runnable>> groups : List.of(faults.groups(), operator.groups())) {
      for (List<Runnable> group : draw.someOf(groups)) {
        List<Runnable> actions = draw.someOf(group);
        Draw own = draw.split();
        disturbances.add(() -> pacer.repeat(actions, own));
      }
    }
    tasks.addAll(startClients(duration, pacer));
    startPatientClients(pacer, patience);
    Future<?> writing = world.spawn("witness", witness::run);
    Ending ending = new Ending(world, deployment, draw);
    new Opening(world, deployment, checks.coverage(), draw.split()).play(operator, faults, ending);
    disturbances.forEach(each -> tasks.add(world.spawn("disturbance", each::run)));
    pacer.sleep(duration);

    ending.await(
        "the operator's commands have returned", () -> tasks.stream().allMatch(Future::isDone));
    world.trace("the faults have ended");
    ending.assist(operator);
    witness.finish();
    ending.await("a write is acknowledged", writing::isDone);
    if (!deployment.replicas().isEmpty() && patience.oneIn(6)) {
      new SlowSync(world, deployment, checks.coverage(), patience).play(operator, ending);
    }
    ending.verify();
  }

  /** Starts the clients that take their time, before the servers have read their settings. */
  private void startPatientClients(Pacer pacer, Draw own) {
    if (own.oneIn(8)) {
      String seconds = Integer.toString(SlowClients.TIMEOUT_SECONDS);
      deployment.members().forEach(member -> member.settings.set("timeout", seconds));
      new SlowClients(world, deployment, checks.coverage()).start(pacer);
    }
    if (own.oneIn(10)) {
      ScannedFields fields = new ScannedFields(world, deployment, checks.coverage(), own.split());
      var _ = world.spawn("scanned fields", () -> fields.run(pacer));
    }
  }

  /** Returns the clients whose last commands the ending must wait for. */
  private List<Future<?>> startClients(Duration duration, Pacer pacer) {
    List<Future<?>> tasks = new ArrayList<>();
    Workload workload = new Workload(world, deployment, draw.split(), duration, plugins);
    workload.start(pacer::isActive);
    DirtyReads dirtyReads = new DirtyReads(world, deployment, checks, crashes, draw.split());
    var _ = world.spawn("dirty reads", () -> dirtyReads.run(pacer));
    if (!deployment.replicas().isEmpty() && draw.oneIn(6)) {
      LongTransaction transaction = LongTransaction.drawn(world, deployment, checks, draw.split());
      tasks.add(world.spawn("long transaction", () -> transaction.run(pacer)));
    }
    // A plugin has only a few seeds, and all of them must show its values to snapshots.
    if (draw.oneIn(2) || !plugins.pipelines().isEmpty()) {
      tasks.add(repeat("races", workload::raceSnapshot, pacer, duration.dividedBy(6)));
    }
    if (draw.oneIn(2)) {
      Consumers consumers = new Consumers(world, deployment, checks, dirtyReads, draw.split());
      tasks.add(repeat("consumers", consumers::play, pacer, duration.dividedBy(10)));
    }
    Surges surges = new Surges(world, deployment, checks.coverage(), draw.split());
    Settings settings = deployment.master().settings;
    if (draw.oneIn(4) || !settings.is("maxmemory", "0")) {
      tasks.add(repeat("cache", surges::fillMemory, pacer, duration.dividedBy(2)));
    }
    if (settings.postponesRewrites()) {
      tasks.add(world.spawn("peak", () -> surges.writePeak(pacer)));
    }
    if (draw.oneIn(5)) {
      ExpiredFields fields = new ExpiredFields(world, deployment, checks.coverage(), draw.split());
      tasks.add(repeat("expired fields", fields::use, pacer, duration.dividedBy(6)));
    }
    return tasks;
  }

  private Future<?> repeat(String name, Runnable action, Pacer pacer, Duration meanPause) {
    Draw own = draw.split();
    return world.spawn(name, () -> pacer.repeat(List.of(action), own, (int) meanPause.toMillis()));
  }
}
