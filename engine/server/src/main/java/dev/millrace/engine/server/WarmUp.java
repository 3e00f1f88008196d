package dev.millrace.engine.server;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigFileException;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.config.ServerArguments;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.net.Descriptors;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.process.OwnProcess;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warms up the JIT compiler for the request path before real clients arrive. If the dataset is slow
 * to load, the warm-up runs during the load. Otherwise it waits until the server is a replica that
 * has caught up, and then runs to prepare for a promotion. A completed warm-up is never repeated.
 *
 * <p>The warm-up sends its requests to a temporary, empty server in this process. That server
 * shares no state with the real one (decision 0056).
 *
 * <p>Threads: runs on its own thread; any other thread may call the methods.
 */
final class WarmUp {
  private static final Logger LOG = LoggerFactory.getLogger(WarmUp.class);

  /**
   * Warm up during loading only if the load lasts longer than this. A shorter load would only be
   * slowed down.
   */
  private static final Duration SHORT_LOAD = Duration.ofSeconds(1);

  /**
   * How long a replica must have been current before it warms up. Catching up needs the CPU first.
   */
  private static final Duration CATCH_UP_DELAY = Duration.ofSeconds(10);

  /**
   * The number of request rounds in a short trial run before the real warm-up.
   *
   * <p>Each run ends by stopping a temporary server. The first such stop takes new branches, which
   * deoptimizes JIT-compiled code. The trial run makes that happen before the real warm-up, not
   * after it.
   */
  private static final int FIRST_SERVER_ROUNDS = 200;

  /** Enough for most commands to reach the JIT compiler's thresholds in config/server.flags. */
  private static final int ROUNDS = 4000;

  /**
   * The minimum number of cores for warming up during loading. With fewer, the warm-up would starve
   * the two loading threads.
   */
  private static final int CORES_DURING_LOAD_MIN = 4;

  /**
   * The free file descriptors required for a warm-up. It uses about two per client, and must leave
   * a reserve for the real server.
   */
  private static final int SPARE_DESCRIPTORS_MIN = 512;

  private static final long MINUTES_MAX = 15;

  /** Decides whether the next round runs, and may delay it. */
  private interface Gate {
    boolean pass() throws InterruptedException;
  }

  private final WarmUpPace pace;
  private final Config config;
  private final CurrentLink link;
  private final BooleanSupplier isCurrent;
  private final CountDownLatch loaded = new CountDownLatch(1);
  private final Semaphore roleChanges = new Semaphore(0);

  /** An interrupted warm-up continues from here. */
  private int roundsDone;

  private WarmUp(Config config, Server server) {
    this.config = config;
    this.isCurrent = server::isCurrentReplica;
    this.link = server.link();
    // A peak that waits for the disk leaves the cores partly idle.
    this.pace = new WarmUpPace(() -> server.isInWritePeak() ? 1 : WarmUpPace.systemLoad());
  }

  /** Starts the warm-up thread, if enabled. Call before the server starts. */
  static WarmUp begin(Config config, Server server) {
    WarmUp warmUp = new WarmUp(config, server);
    if (config.mode().hasDataset() && config.server.warmUp.value()) {
      server.onRoleChange(warmUp.roleChanges::release);
      Thread.ofPlatform().daemon().name("warm-up").start(warmUp::run);
    }
    return warmUp;
  }

  void loaded() {
    loaded.countDown();
  }

  private void run() {
    try {
      if (Runtime.getRuntime().availableProcessors() >= CORES_DURING_LOAD_MIN
          && !loaded.await(SHORT_LOAD.toNanos(), TimeUnit.NANOSECONDS)
          && runWorkload(() -> loaded.getCount() > 0)) {
        return;
      }
      do {
        awaitSettledReplica();
      } while (!awaitSpareTime() || !runWorkload(this::awaitSpareTime));
      LOG.info("The request path is warmed up for a promotion");
    } catch (ExecutionException e) {
      LOG.info(
          "No warm-up, so the first requests will take longer: {}", String.valueOf(e.getCause()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean awaitSpareTime() throws InterruptedException {
    long millis;
    do {
      // Even one round in a peak would make the JIT compiler discard the code that the peak runs.
      millis = pace.pauseMillis(TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
      boolean _ = roleChanges.tryAcquire(millis, TimeUnit.MILLISECONDS);
    } while (millis == WarmUpPace.PEAK_PAUSE_MILLIS && link.isSet());
    return link.isSet() && isCurrent.getAsBoolean();
  }

  private void awaitSettledReplica() throws InterruptedException {
    boolean wasCurrent;
    do {
      while (!link.isSet()) {
        roleChanges.acquire();
      }
      wasCurrent = isCurrent.getAsBoolean();
      Thread.sleep(CATCH_UP_DELAY);
    } while (!wasCurrent || !isCurrent.getAsBoolean());
  }

  /** Runs the warm-up workload. Returns false if the gate stopped it early. */
  private boolean runWorkload(Gate gate) throws InterruptedException, ExecutionException {
    FutureTask<Boolean> workload =
        new FutureTask<>(() ->
            (roundsDone >= FIRST_SERVER_ROUNDS || runTemporaryServer(FIRST_SERVER_ROUNDS, gate))
                && runTemporaryServer(FIRST_SERVER_ROUNDS + ROUNDS, gate));
    OwnProcess.silentThread("warm-up-load", workload).start();
    try {
      return workload.get(MINUTES_MAX, TimeUnit.MINUTES);
    } catch (TimeoutException e) {
      workload.cancel(true);
      throw new ExecutionException(e);
    }
  }

  private boolean runTemporaryServer(int untilRound, Gate gate)
      throws IOException, InterruptedException, ConfigFileException {
    if (Descriptors.spare() < SPARE_DESCRIPTORS_MIN) {
      throw new IOException("too few file descriptors are left");
    }
    // Put the socket in a private directory, so that other OS users cannot connect. The socket and
    // the directory are deleted once the warm-up clients have connected.
    Path directory = Files.createTempDirectory("millrace-warm-up-");
    Path socket = directory.resolve("socket");
    directory.toFile().deleteOnExit();
    socket.toFile().deleteOnExit();
    try {
      Plugins plugins = Plugins.load();
      Server temporary =
          new Server(
              configure(plugins, socket), plugins, Thread.currentThread()::interrupt, () -> {});
      try (WarmUpClients clients = new WarmUpClients()) {
        temporary.start();
        clients.connect(socket);
        delete(socket, directory);
        for (; roundsDone < untilRound; roundsDone++) {
          if (!gate.pass()) {
            return false;
          }
          clients.sendRound();
        }
        return true;
      } finally {
        boolean _ = Thread.interrupted();
        temporary.stop();
      }
    } finally {
      delete(socket, directory);
    }
  }

  private static void delete(Path socket, Path directory) throws IOException {
    Files.deleteIfExists(socket);
    Files.deleteIfExists(directory);
  }

  private Config configure(Plugins plugins, Path socket) throws ConfigFileException {
    Config temporary = new Config(config.mode(), plugins::declare);
    List<String> arguments =
        List.of(
            "--port", "0",
            "--unixsocket", socket.toString(),
            "--dir", String.valueOf(socket.getParent()),
            "--appendonly", "no",
            "--save", "",
            "--maxmemory", "3mb",
            "--maxmemory-policy", "allkeys-lru",
            "--io-threads", "1",
            "--io-transport", config.network.ioTransport.text(),
            "--executor-affinity", config.network.executorAffinity.text(),
            "--redis-version", config.server.redisVersion.text());
    new ConfigLoader(temporary, "warm-up")
        .load(ServerArguments.parse(arguments), InputStream.nullInputStream());
    return temporary;
  }
}
