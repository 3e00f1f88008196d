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
 * Has the JIT compiler compile the request path before the clients come: while a large dataset
 * loads, and once on a replica. The requests go to a second, empty server in this process, which
 * shares only its code with the real one (decision 0056).
 *
 * <p>Threads: its own; the methods are for any other.
 */
final class WarmUp {
  private static final Logger LOG = LoggerFactory.getLogger(WarmUp.class);

  /** A load that is over sooner would only be delayed. */
  private static final Duration SHORT_LOAD = Duration.ofSeconds(1);

  /** A replica first has the CPU for catching up. */
  private static final Duration SETTLING = Duration.ofSeconds(10);

  /**
   * The end of a server discards compiled code, unless the compiler has seen such an end before.
   */
  private static final int FIRST_SERVERS_ROUNDS = 200;

  private static final int ROUNDS = 1500;

  /** With fewer, the warm-up and its compiler take the cores from the two threads that load. */
  private static final int CORES_BESIDE_A_LOAD = 4;

  /**
   * The warm-up needs two for each client and a few more, and must leave the real server its
   * reserve.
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

  /** Called before the server starts. */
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

  /** Returns false if it was cut short. */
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
    // Only this user can reach the socket, and both are deleted once the clients are connected.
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
