package dev.millrace.engine.server;

import dev.millrace.engine.admin.Lifecycle;
import dev.millrace.engine.admin.Persistence;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.persistence.LogAtShutdown;
import dev.millrace.engine.process.Supervision;
import dev.millrace.engine.replication.ReplicasAtEnd;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The end of the server, by SHUTDOWN or a signal. Writes are held back until every replica has
 * acknowledged everything, for {@code shutdown-timeout} at most; then the RDB file is saved, when
 * there are save points and either no AOF or a configuration under which Redis would ignore it.
 *
 * <p>Owned by: executor thread.
 */
final class ServerLifecycle implements Lifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(ServerLifecycle.class);
  private static final long SECOND_MILLIS = 1000;

  private final Config config;
  private final LongSupplier clockMillis;
  private final Clients clients;
  private final ReplicasAtEnd replicas;
  private final Persistence persistence;
  private final LogAtShutdown log;
  private final Loading loading;
  private final Supervision supervision;
  private final Runnable exit;
  private final boolean hadRdbFile;

  // Who wait for the end, or to hear that there is none.
  private final List<Consumer<String>> waiting = new ArrayList<>();
  private @Nullable Shutdown wanted;
  // How many have ended or were given up, so that a save knows whose it was.
  private int attempt;
  private long deadlineMillis;
  private boolean waitsForReplicas;
  private boolean waitsForSave;
  private boolean waitsForBase;

  /**
   * The end of a server.
   *
   * @param exit begins the end on another thread and returns
   */
  ServerLifecycle(
      Config config,
      LongSupplier clockMillis,
      Clients clients,
      ReplicasAtEnd replicas,
      Persistence persistence,
      LogAtShutdown log,
      Loading loading,
      Supervision supervision,
      Runnable exit) {
    this.config = config;
    this.clockMillis = clockMillis;
    this.clients = clients;
    this.replicas = replicas;
    this.persistence = persistence;
    this.log = log;
    this.loading = loading;
    this.supervision = supervision;
    this.exit = exit;
    hadRdbFile = Files.exists(config.persistence.rdbFile());
  }

  @Override
  public void shutdown(Shutdown how, Consumer<String> failed) {
    waiting.add(failed);
    if (wanted == null) {
      begin(how);
    }
  }

  private void begin(Shutdown how) {
    wanted = how;
    long timeout = config.server.shutdownTimeout.value();
    boolean mayWait = !how.now() && timeout != 0;
    if (mayWait) {
      replicas.leave();
    }
    if (!mayWait || replicas.haveAllCaughtUp()) {
      finish(how);
      return;
    }
    LOG.info("Waiting for replicas before shutting down.");
    deadlineMillis = clockMillis.getAsLong() + timeout * SECOND_MILLIS;
    waitsForReplicas = true;
    clients.holdWrites(Clients.Holder.SHUTDOWN, true);
  }

  /**
   * Between two units: goes on when the replicas have caught up or the time is over, or the save
   * that was under way is done.
   */
  void endOfRound() {
    Shutdown how = wanted;
    if (how == null) {
      return;
    }
    if (waitsForSave) {
      save(how);
    } else if (waitsForBase) {
      finish(how);
    } else if (!waitsForReplicas) {
      return;
    } else if (replicas.haveAllCaughtUp() || clockMillis.getAsLong() >= deadlineMillis) {
      waitsForReplicas = false;
      finish(how);
    }
  }

  /** Whether the shutdown under way was asked for with FORCE. */
  boolean isForced() {
    return wanted != null && wanted.force();
  }

  /** How long a shutdown may still wait for replicas; -1 when there is none. */
  long remainingMillis() {
    return wanted == null ? -1 : Math.max(0, deadlineMillis - clockMillis.getAsLong());
  }

  private void finish(Shutdown how) {
    replicas.tell();
    boolean logged = config.persistence.appendonly.value();
    boolean isLoading = loading.isBlocking();
    if (logged && !isLoading && !how.force() && !log.isComplete()) {
      LOG.warn("Writing initial AOF, can't exit.");
      fail();
      return;
    }
    long unwritable = logged && !how.force() ? log.unwritableBytes() : 0;
    if (unwritable > 0 && !Boolean.FALSE.equals(how.save())) {
      LOG.warn(
          "The last {} bytes of writes cannot be written to the AOF, can't exit. Free disk space and"
              + " try again, or discard them with SHUTDOWN NOSAVE.",
          unwritable);
      fail();
      return;
    }
    waitsForBase = logged && !isLoading && !how.force() && log.isBaseAwaited();
    if (waitsForBase) {
      return;
    }
    boolean hasSavePoints = !config.persistence.save.value().isEmpty();
    boolean save =
        how.save() == null ? hasSavePoints && (!logged || redisWouldLoadRdb()) : how.save();
    save &= config.mode().keepsData();
    // What is loaded so far must not take the place of the whole.
    if (!save || isLoading) {
      exit.run();
      return;
    }
    supervision.saving();
    save(how);
  }

  /**
   * Whether the configuration is one under which Redis keeps its data in the RDB file. Going back
   * to Redis would then load that file, however old it is, and ignore the AOF.
   */
  private boolean redisWouldLoadRdb() {
    return !config.persistence.appendonly.isNamed()
        && (hadRdbFile || config.persistence.save.isNamed());
  }

  private void save(Shutdown how) {
    int mine = attempt;
    Persistence.Answer answer =
        persistence.save(
            true,
            saved -> {
              if (attempt != mine) {
                return;
              }
              if (saved || how.force()) {
                exit.run();
              } else {
                LOG.warn("Error trying to save the DB, can't exit.");
                supervision.staysOn();
                fail();
              }
            });
    // The one under way does not hold what came after it began.
    waitsForSave = answer == Persistence.Answer.ALREADY;
  }

  private void fail() {
    LOG.error("Errors trying to shut down the server. Check the logs for more information.");
    giveUp();
  }

  private void giveUp() {
    attempt++;
    replicas.stay();
    wanted = null;
    waitsForReplicas = false;
    waitsForSave = false;
    waitsForBase = false;
    clients.holdWrites(Clients.Holder.SHUTDOWN, false);
    List<Consumer<String>> told = List.copyOf(waiting);
    waiting.clear();
    told.forEach(each -> each.accept("Errors trying to SHUTDOWN. Check logs."));
  }

  @Override
  public boolean abortShutdown() {
    if (wanted == null) {
      return false;
    }
    LOG.info("Shutdown manually aborted.");
    giveUp();
    return true;
  }
}
