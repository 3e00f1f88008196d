package dev.millrace.engine.server;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigFileException;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.config.ServerArguments;
import dev.millrace.engine.following.CurrentLink;
import dev.millrace.engine.net.Descriptors;
import dev.millrace.engine.part.ServerParts;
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
 * Warms up the JIT compiler for the request path before real clients arrive. If the dataset takes
 * long to load, the warm-up runs during the load. Otherwise it runs once when the server is a
 * replica, to prepare for a promotion.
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
   * How long a connected replica waits before warming up, so that it can use the CPU to catch up
   * first.
   */
  private static final Duration SETTLING = Duration.ofSeconds(10);

  /**
   * The number of request rounds for the first of two temporary servers. The first server runs only
   * briefly, so that the JIT compiler sees a shutdown early. The second server does the real
   * warm-up. Without the first, stopping the second would take new branches and deoptimize the code
   * just compiled.
   */
  private static final int FIRST_SERVERS_ROUNDS = 200;

  private static final int ROUNDS = 1500;

  /**
   * The minimum number of cores for warming up during loading. With fewer, the warm-up would starve
   * the two loading threads.
   */
  private static final int CORES_BESIDE_A_LOAD = 4;

  /**
   * The free file descriptors required for a warm-up. It uses about two per client, and must leave
   * a reserve for the real server.
   */
  private static final int SPARE_DESCRIPTORS_MIN = 512;

  private static final long MINUTES_MAX = 5;

  private final Config config;
  private final CurrentLink link;
  private final CountDownLatch loaded = new CountDownLatch(1);
  private final Semaphore roleChanges = new Semaphore(0);

  private WarmUp(Config config, CurrentLink link) {
    this.config = config;
    this.link = link;
  }

  /** Starts the warm-up thread, if enabled. Call before the server starts. */
  static WarmUp begin(Config config, Server server) {
    WarmUp warmUp = new WarmUp(config, server.link());
    if (config.mode().keepsData() && config.server.warmUp.value()) {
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
      if (Runtime.getRuntime().availableProcessors() >= CORES_BESIDE_A_LOAD
          && !loaded.await(SHORT_LOAD.toNanos(), TimeUnit.NANOSECONDS)
          && rehearse(() -> loaded.getCount() > 0)) {
        return;
      }
      do {
        awaitSettledReplica();
      } while (!rehearse(link::isSet));
      LOG.info("The request path is warmed up for a promotion");
    } catch (ExecutionException e) {
      LOG.info(
          "No warm-up, so the first requests will take longer: {}", String.valueOf(e.getCause()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void awaitSettledReplica() throws InterruptedException {
    boolean wasConnected;
    do {
      while (!link.isSet()) {
        roleChanges.acquire();
      }
      wasConnected = link.isConnected();
      Thread.sleep(SETTLING);
    } while (!wasConnected || !link.isConnected());
  }

  /** Runs the warm-up workload. Returns false if {@code goesOn} stopped it early. */
  private boolean rehearse(BooleanSupplier goesOn) throws InterruptedException, ExecutionException {
    FutureTask<Boolean> rehearsal =
        new FutureTask<>(
            () -> serveAside(FIRST_SERVERS_ROUNDS, goesOn) && serveAside(ROUNDS, goesOn));
    OwnProcess.silentThread("warm-up-load", rehearsal).start();
    try {
      return rehearsal.get(MINUTES_MAX, TimeUnit.MINUTES);
    } catch (TimeoutException e) {
      rehearsal.cancel(true);
      throw new ExecutionException(e);
    }
  }

  private boolean serveAside(int rounds, BooleanSupplier goesOn)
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
      ServerParts parts = ServerParts.found();
      Server aside =
          new Server(configure(parts, socket), parts, Thread.currentThread()::interrupt, () -> {});
      try (WarmUpClients clients = new WarmUpClients()) {
        aside.start();
        clients.connect(socket);
        delete(socket, directory);
        for (int round = 0; round < rounds; round++) {
          if (!goesOn.getAsBoolean()) {
            return false;
          }
          clients.sendRound();
        }
        return true;
      } finally {
        boolean _ = Thread.interrupted();
        aside.stop();
      }
    } finally {
      delete(socket, directory);
    }
  }

  private static void delete(Path socket, Path directory) throws IOException {
    Files.deleteIfExists(socket);
    Files.deleteIfExists(directory);
  }

  private Config configure(ServerParts parts, Path socket) throws ConfigFileException {
    Config aside = new Config(config.mode(), parts::declare);
    List<String> arguments =
        List.of(
            "--port", "0",
            "--unixsocket", socket.toString(),
            "--dir", String.valueOf(socket.getParent()),
            "--appendonly", "no",
            "--save", "",
            "--io-threads", "1",
            "--io-transport", config.network.ioTransport.text(),
            "--executor-affinity", config.network.executorAffinity.text(),
            "--redis-version", config.server.redisVersion.text());
    new ConfigLoader(aside, "warm-up")
        .load(ServerArguments.parse(arguments), InputStream.nullInputStream());
    return aside;
  }
}
