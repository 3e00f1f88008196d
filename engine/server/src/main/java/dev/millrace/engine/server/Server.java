package dev.millrace.engine.server;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.core.PausedExpiry;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.pipeline.ExecutorLoop;
import dev.millrace.engine.pipeline.ReplyPath;
import dev.millrace.engine.plugin.DatasetContext;
import dev.millrace.engine.plugin.Membership;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.process.OomScore;
import dev.millrace.engine.process.StopSignals;
import dev.millrace.engine.process.Supervision;
import dev.millrace.engine.startup.StartLoading;
import dev.millrace.engine.startup.Startup;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One server: wires its {@link Subsystems} to the network and the executor, starts them, and stops
 * them in order. ARCHITECTURE.md lists its threads and what each owns.
 */
public final class Server {
  private static final Logger LOG = LoggerFactory.getLogger(Server.class);

  private final Core core;
  private final CurrentLink link;
  private final Subsystems subsystems;
  private final ServerLifecycle lifecycle;
  private final ShutdownWatchdog forcedEnd;
  private final ExecutorLoop executor;
  private final StartLoading loading;
  private final WarmUpHost warmUpHost;
  private final Runnable onFatal;
  private final Queue<Runnable> signals = new ConcurrentLinkedQueue<>();
  private final List<Runnable> roleWatchers = new ArrayList<>();
  private final CountDownLatch ended = new CountDownLatch(1);
  private @Nullable Thread executorThread;

  /**
   * Wires the server and recovers its stream position, without starting or loading anything.
   *
   * @param onFatal called when an essential thread has died
   * @param onShutdown called by SHUTDOWN; must start stopping the server on another thread and
   *     return
   * @throws IOException if the data directory is unusable or corrupt
   */
  public Server(Config config, Plugins plugins, Runnable onFatal, Runnable onShutdown)
      throws IOException {
    this(Machine.SYSTEM, config, plugins, Supervision.NONE, onFatal, onShutdown);
  }

  /** Wires a server on the given machine, under a service manager. */
  public Server(
      Machine machine,
      Config config,
      Plugins plugins,
      Supervision supervision,
      Runnable onFatal,
      Runnable onShutdown)
      throws IOException {
    this.onFatal = onFatal;
    core = Core.of(machine.environment(), config);
    link = new CurrentLink(core.condition());
    Dataset dataset = core.dataset();
    plugins.join(new DatasetContext(dataset.types, dataset.scratch));
    plugins.prepare(config);
    OomScore oomScore = new OomScore(OomScore.PROC_FILE, config.server, link::isSet);
    subsystems = Subsystems.build(machine, core, plugins, link, this::roleChanged, onFatal);
    roleWatchers.add(oomScore::roleChanged);
    forcedEnd = new ShutdownWatchdog(core.environment(), this::shutdownProgress, onFatal);
    lifecycle = newLifecycle(subsystems, supervision, onShutdown, forcedEnd);
    PausedExpiry pausedExpiry = new PausedExpiry(core, link::isSet);
    Rounds rounds = new Rounds(subsystems, lifecycle, pausedExpiry);
    ServerStatistics statistics = new ServerStatistics(subsystems, lifecycle, supervision);
    warmUpHost = new WarmUpHost(subsystems, link, statistics.warmUpState());
    new CommandGroups(subsystems).declare(statistics, lifecycle, rounds.debugActions());

    // Open the data directory only now, so that a configuration error above changes no file.
    Storage storage = subsystems.storage();
    Startup startup = Startup.find(core.environment(), config, storage.directories());
    storage.store().resume(startup.history(), startup.offset());

    subsystems
        .listeners()
        .createLoops(
            core.commands().typed(),
            new ClientIntake(
                core, subsystems.clients(), subsystems.limits()::clientsMax, subsystems::forget));

    plugins.initialize(subsystems.contextForPlugins(machine));
    executor = newExecutor(subsystems);
    rounds.attachTo(executor, statistics);
    core.scripts().engine().others(this::serveDuringScript);
    dataset.dispatching.serving().checkAccess(subsystems.clients().access());

    core.clients().pauses().onPause(pausedExpiry::paused);
    loading =
        startup.resume(
            core, storage, subsystems.following(), pausedExpiry, executor::serveBetweenKeys);
    // Restore the replicas' positions before the journal thread starts. That thread deletes old
    // segments even during loading, so it must already know which ones the replicas need.
    subsystems.master().restore(startup.resyncs());
    plugins.recovered();
    subsystems.watchDirectives();
    oomScore.watch();
  }

  static ServerLifecycle newLifecycle(
      Subsystems subsystems,
      Supervision supervision,
      Runnable onShutdown,
      ShutdownWatchdog forcedEnd) {
    Core core = subsystems.core();
    Storage storage = subsystems.storage();
    return new ServerLifecycle(
        core.config(),
        core.environment()::monotonicMillis,
        core.clients(),
        subsystems.following().replicasAtEnd(),
        storage.shutdown(),
        core.loading(),
        core.shutdown(),
        supervision,
        new ServerLifecycle.ExitActions(
            () -> {
              core.scripts().engine().signalShutdown();
              onShutdown.run();
            },
            forcedEnd));
  }

  private long shutdownProgress() {
    return core.shutdown().steps() + subsystems.storage().snapshots().progress();
  }

  private static ExecutorLoop newExecutor(Subsystems subsystems) {
    Core core = subsystems.core();
    Storage storage = subsystems.storage();
    return new ExecutorLoop(
        core.requests(),
        core.dataset().dispatching.serving(),
        core.clients(),
        storage.store().stream(),
        new ReplyPath(
            subsystems.limits().outputBound(subsystems.clients().messaging().outbox()),
            storage.waits().replyGate(),
            subsystems.listeners().network()::wakeLoops),
        core.clock(),
        core.dataset().keyspace,
        storage.waits().backPressure());
  }

  /** Adds a callback that the executor runs on each role change. Call before {@link #start}. */
  void onRoleChange(Runnable watcher) {
    roleWatchers.add(watcher);
  }

  private void roleChanged() {
    roleWatchers.forEach(Runnable::run);
  }

  /** This server's link to its master; unset while this server is a master. */
  CurrentLink link() {
    return link;
  }

  WarmUpHost warmUpHost() {
    return warmUpHost;
  }

  private void serveDuringScript(Client running, String refusal) {
    Membership cluster = subsystems.plugins().membership();
    if (cluster != null) {
      cluster.serveDuringScript();
    }
    executor.serveOthers(running, refusal);
    runSignals();
    if (lifecycle.isShuttingDown() && !core.scripts().engine().killForShutdown()) {
      lifecycle.duringScript();
    }
  }

  /**
   * Submits a signal handler's task to the executor. Unlike ordinary tasks, it runs even during a
   * slow script.
   */
  private void submitSignal(Runnable task) {
    signals.add(task);
    core.requests().submit(this::runSignals);
  }

  private void runSignals() {
    for (Runnable task = signals.poll(); task != null; task = signals.poll()) {
      task.run();
    }
  }

  private void failOverBeforeShutdown() throws InterruptedException {
    Membership cluster = subsystems.plugins().membership();
    if (cluster != null) {
      cluster.failOverBeforeShutdown();
    }
  }

  /** The SIGTERM and SIGINT handlers of this server. */
  StopSignals stopSignals() {
    return new StopSignals(
        core.config().server,
        lifecycle,
        this::submitSignal,
        subsystems.storage().directories()::setShuttingDown,
        this::failOverBeforeShutdown);
  }

  /**
   * Starts the threads, listens, and waits until the dataset is loaded. If it fails, {@link #stop}
   * must still be called.
   *
   * @throws IOException if the server cannot listen or the data on disk cannot be loaded
   */
  public void start() throws IOException {
    subsystems.listeners().tls().guardCertificates();
    subsystems.storage().store().start();
    Thread thread =
        ExecutorThread.of(
            subsystems.storage().store(),
            () -> {
              loading.run();
              subsystems.master().loaded();
              executor.run();
              core.dataset().handOver();
            },
            onFatal);
    executorThread = thread;
    core.dataset().handOver();
    thread.start();
    subsystems.listeners().open();
    loading.listening();
    if (loading.await()) {
      LOG.info("Ready to accept connections on port {}", port());
    }
  }

  /** The client port: the plain TCP port, or the TLS port if there is no plain one. */
  public int port() {
    return subsystems.listeners().port();
  }

  /**
   * Requests a shutdown as SIGTERM does: waits for replicas and saves if configured. The server
   * then calls its {@code onShutdown}, and {@link #stop} must follow.
   *
   * @param onAborted called if the shutdown fails and the server keeps serving
   */
  public void prepareStop(Runnable onAborted) {
    stopSignals().end(core.config().server.shutdownOnSigterm.value(), onAborted);
  }

  /**
   * Stops the server gracefully: closes client connections, fsyncs the whole stream and records a
   * clean stop, so that replicas can resume by PSYNC after the restart.
   */
  public Exit stop() throws IOException, InterruptedException {
    Storage storage = subsystems.storage();
    storage.directories().setShuttingDown(true);
    // First abort dataset loading and any running script. Either would block the executor, which
    // the next steps need.
    loading.abandon();
    core.scripts().engine().signalShutdown();
    storage.waits().awaitHeldReplies();
    subsystems.listeners().network().stop();
    subsystems.plugins().stop();
    subsystems.following().stop();
    subsystems.listeners().tls().close();
    storage.shutdown().stop();
    core.shutdown().step();
    executor.stop();
    Thread thread = executorThread;
    if (thread != null) {
      thread.join();
    }
    Exit exit = lifecycle.exitAfter(storage.shutdown().lossAfterStop());
    subsystems.close();
    forcedEnd.disarm();
    ended.countDown();
    return exit;
  }

  /** Waits until {@link #stop} is done. */
  public void awaitEnd() throws InterruptedException {
    ended.await();
  }
}
