package dev.millrace.engine.startup;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.core.KeyLoadDelay;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.core.PausedExpiry;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.following.Following;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.persistence.rdb.ForeignDumps;
import dev.millrace.engine.recovery.LoadProgress;
import dev.millrace.engine.recovery.LoadedAt;
import dev.millrace.engine.recovery.RacingLoad;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Loads the dataset at startup on the executor thread, and serves connected clients in between.
 * Most commands get {@code -LOADING}; INFO, CONFIG, SHUTDOWN and similar commands run normally.
 *
 * <p>Owned by: executor thread, before its main loop starts. Any thread may call {@link #await} and
 * {@link #abandon}.
 */
public final class StartLoading implements LoadProgress {
  /** Serving clients runs cold code, which the JIT compiler would compile instead of the load's. */
  private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** While requests are left over, so that a health check does not wait long behind them. */
  private static final long BUSY_POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final int STEPS_PER_POLL = 64;

  private final Environment environment;
  private final Config config;
  private final Dataset dataset;
  private final CommandTable commands;
  private final Startup startup;
  private final RedisLogImport redisLogImport;
  private final ForeignDumps dumps;
  private final RoleAtStart role;
  private final RacingLoad earlyBase;
  private final Loading loading;
  private final ReplicaCondition condition;
  private final PausedExpiry pausedExpiry;
  private final BooleanSupplier serveOthers;
  private final CompletableFuture<Boolean> done = new CompletableFuture<>();
  private volatile boolean abandoned;
  private Race race = Race.OFF;
  private long lastPollNanos;
  private boolean isBusy;
  private int steps;

  /** Whether the load of the own files races the master's base. */
  private enum Race {
    OFF,
    AWAITS_PORT,
    RUNNING
  }

  /** Aborts the load of the own files because the master's base has arrived. */
  private static final class OvertakenException extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /** Aborts the load because the server is stopping. */
  private static final class AbandonedException extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /**
   * Enters the loading state, in which clients get -LOADING.
   *
   * @param serveOthers serves clients between steps of the load, and returns whether more wait
   */
  StartLoading(
      Core core,
      Startup startup,
      Storage storage,
      Following following,
      PausedExpiry pausedExpiry,
      BooleanSupplier serveOthers)
      throws IOException {
    this.environment = core.environment();
    this.config = core.config();
    this.dataset = core.dataset();
    this.commands = core.commands();
    this.startup = startup;
    this.redisLogImport = new RedisLogImport(config, dataset.clock, storage);
    this.dumps = storage.dumps();
    this.role = new RoleAtStart(following);
    this.earlyBase = following.newEarlyBase();
    this.loading = core.loading();
    this.condition = core.condition();
    this.pausedExpiry = pausedExpiry;
    this.serveOthers = serveOthers;
    loading.begin(Loading.Kind.BLOCKING, startup.bytes(config), dataset.clock.getAsLong());
  }

  /** Loads the dataset. On failure it stays unavailable to clients, and {@link #await} throws. */
  public void run() {
    try {
      dataset.clock.refresh();
      long datasetOffset = startup.datasetOffset(config, dataset.clock.wallMillis());
      startup.checkRdbFile(config, dumps);
      LoadedAt loaded = load(datasetOffset);
      if (startup.redisLog() != null) {
        redisLogImport.run(startup.redisLog(), dataset.keyspace.skipped().isEmpty(), this::poll);
        role.recovered();
      }
      role.start(startup.log(), loaded.offset(), loaded.database());
      loading.end();
      pausedExpiry.refresh();
      done.complete(true);
    } catch (AbandonedException e) {
      done.complete(false);
    } catch (IOException | InterruptedException | RuntimeException | Error e) {
      done.completeExceptionally(e);
    }
  }

  private LoadedAt load(long datasetOffset) throws IOException, InterruptedException {
    race = startup.log() != null && datasetOffset == startup.offset() ? Race.AWAITS_PORT : Race.OFF;
    try (earlyBase) {
      try {
        return loadOwnFiles(datasetOffset);
      } catch (OvertakenException _) {
        LoadedAt base = earlyBase.install(this);
        if (base != null) {
          return base;
        }
      }
      loading.begin(Loading.Kind.BLOCKING, startup.bytes(config), dataset.clock.getAsLong());
      return loadOwnFiles(datasetOffset);
    } finally {
      race = Race.OFF;
    }
  }

  private LoadedAt loadOwnFiles(long offset) throws IOException {
    return new LoadedAt(offset, startup.load(config, dataset, commands, offset, this));
  }

  /**
   * Waits until the dataset is loaded.
   *
   * @return false if the server was stopped first
   * @throws IOException if the data on disk cannot be loaded
   */
  public boolean await() throws IOException {
    try {
      return done.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while loading the dataset", e);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException cause) {
        throw cause;
      }
      throw new IllegalStateException(e.getCause());
    }
  }

  /**
   * Signals that the server is listening, so that a replica can announce its port to the master.
   */
  public void listening() {
    role.listening();
  }

  /** Aborts the load; does nothing if it is complete. Any thread. */
  public void abandon() {
    abandoned = true;
    role.listening();
  }

  @Override
  public void read(long bytes) {
    loading.progressed(bytes, 0);
    poll();
  }

  @Override
  public void afterEach() {
    if (KeyLoadDelay.pause(environment, config)) {
      poll();
      return;
    }
    steps++;
    if (steps % STEPS_PER_POLL == 0) {
      poll();
    }
  }

  @Override
  public void skippedWrite() {
    if (config.replication.replicaof.value().isSet()) {
      condition.lostWrite("a write that this server does not support");
    }
  }

  private void poll() {
    if (abandoned) {
      throw new AbandonedException();
    }
    long now = environment.nanoTime();
    if (now - lastPollNanos >= (isBusy ? BUSY_POLL_INTERVAL_NANOS : POLL_INTERVAL_NANOS)) {
      isBusy = serveOthers.getAsBoolean();
      lastPollNanos = environment.nanoTime();
      raceEarlyBase();
    }
  }

  private void raceEarlyBase() {
    if (race == Race.AWAITS_PORT && role.mayConnect()) {
      race = Race.RUNNING;
      earlyBase.begin();
    } else if (race == Race.RUNNING && earlyBase.hasArrived()) {
      race = Race.OFF;
      throw new OvertakenException();
    }
  }
}
