package dev.millrace.engine.persistence;

import dev.millrace.aof.FileTrouble;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.Cooldown;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.pipeline.Slice;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Says when a server that had no log gets one: for its first replica with {@code appendonly no}, or
 * for good when {@code appendonly} is set to yes. The latter takes the place of the former, for
 * replicas as well; and with {@code appendonly no}, one whose disk fails is replaced by one in
 * memory. {@link LogKeeper} has the steps, which a thread of its own takes here.
 *
 * <p>Owned by: executor thread.
 */
final class LogStarter implements Slice {
  private static final Logger LOG = LoggerFactory.getLogger(LogStarter.class);
  private static final long READERS_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long RETRY_MILLIS = 1000;

  private final Environment environment;
  private final LogKeeper keeper;
  private final DiskLog disk;
  private final LogPlaces places;
  private final RequestRing requests;
  private final BooleanSupplier isDatasetBusy;
  private LogKeeper.@Nullable Change starting;
  private @Nullable Runnable wantedForGood; // told when it has begun
  private final Cooldown retryForGood = new Cooldown(RETRY_MILLIS);
  private boolean wantedForReplicas;
  private final Cooldown replacement = new Cooldown(RETRY_MILLIS);
  private boolean hasEnded;

  /**
   * Starts logs.
   *
   * @param isDatasetBusy whether somebody is about to give the log that runs a base, or to replace
   *     the dataset
   */
  LogStarter(
      LogKeeper keeper,
      DiskLog disk,
      LogPlaces places,
      RequestRing requests,
      BooleanSupplier isDatasetBusy) {
    this.environment = disk.environment();
    this.keeper = keeper;
    this.disk = disk;
    this.places = places;
    this.requests = requests;
    this.isDatasetBusy = isDatasetBusy;
  }

  /** Starts the log for replicas, if none is running or starting. */
  void startForReplicas() {
    if (hasEnded || keeper.state() != LogKeeper.State.NONE) {
      return;
    }
    // The stream is about to go on elsewhere: a log that began here would not reach there.
    wantedForReplicas = keeper.isChanging();
    if (!wantedForReplicas) {
      start(LogKeeper.State.FOR_REPLICAS, () -> {});
    }
  }

  /**
   * Starts the log for good between two units, when no snapshot runs. What the directory held is
   * put aside.
   *
   * @param begun told when it carries the stream: then its first base is to follow at once
   */
  void startForGood(Runnable begun) {
    wantedForGood = begun;
  }

  /** The log is not wanted any more, if it has not begun yet. */
  void giveUp() {
    wantedForGood = null;
  }

  /** True until the log stands whose first base follows. */
  boolean isStartingForGood() {
    return wantedForGood != null
        || (starting != null && keeper.state() == LogKeeper.State.FOR_GOOD);
  }

  /**
   * Whether a restart finds the whole dataset in the log: in one that was started while the server
   * ran it does so with its first base.
   */
  boolean isLogComplete() {
    SegmentedLog log = disk.log();
    return log != null && log.isRecoverable() && !isStartingForGood();
  }

  /** The server stops: no log starts any more, and one that fails is not replaced. */
  void end() {
    hasEnded = true;
  }

  @Override
  public boolean run(long nowMillis) {
    if (hasEnded || keeper.isChanging()) {
      return false;
    }
    if (wantedForReplicas) {
      wantedForReplicas = false;
      startForReplicas();
      return false;
    }
    Runnable wanted = wantedForGood;
    if (wanted != null && retryForGood.isOver(nowMillis)) {
      if (!isDatasetBusy.getAsBoolean()) {
        // It stays wanted until it has begun, so a failure, such as a full disk, is retried.
        retryForGood.start(nowMillis);
        start(
            LogKeeper.State.FOR_GOOD,
            () -> {
              wantedForGood = null;
              wanted.run();
            });
      }
    } else if (replacement.isOver(nowMillis)
        && keeper.isFailing()
        && !keeper.isNeededByClients()
        && !isDatasetBusy.getAsBoolean()) {
      // Nobody's writes wait for a disk that only replicas use.
      replacement.start(nowMillis);
      start(LogKeeper.State.FOR_REPLICAS, () -> {});
      disk.giveUp();
    }
    return false;
  }

  private void start(LogKeeper.State what, Runnable begun) {
    SegmentedLog former = disk.log();
    boolean onDisk = former == null || !keeper.isFailing();
    LogKeeper.Change change = keeper.begin(what);
    starting = change;
    LogPlaces.Beginning here = places.at(change.offset(), keeper.options());
    LogKeeper.Next next =
        what == LogKeeper.State.FOR_GOOD
            ? () -> places.forGood(here)
            : () -> places.forReplicas(here, onDisk);
    environment
        .newThread(
            "log-start",
            () -> {
              boolean stands = put(change, next, here);
              requests.submit(() -> {
                starting = null;
                change.ended(stands);
                if (stands) {
                  begun.run();
                }
              });
              if (stands && former != null) {
                leave(former);
              }
            })
        .start();
  }

  private static boolean put(
      LogKeeper.Change change, LogKeeper.Next next, LogPlaces.Beginning here) {
    List<SegmentedLog> opened = new ArrayList<>();
    try {
      try {
        change.complete(() -> {
          opened.add(next.open());
          return opened.getFirst();
        });
        return true;
      } catch (IOException | RuntimeException e) {
        change.undo();
        for (SegmentedLog unused : opened) {
          unused.close();
        }
        throw e;
      }
    } catch (IOException | RuntimeException e) {
      LOG.error(
          "cannot start the AOF in {}: {}",
          here.directory().resolveSibling(""),
          FileTrouble.of(e),
          e);
      return false;
    }
  }

  /** Waits until nobody reads the log of before, and deletes it. */
  private void leave(SegmentedLog former) {
    try {
      while (former.isPinned()) {
        environment.parkNanos(READERS_POLL_NANOS);
      }
      former.close();
      places.leaveReplicas();
    } catch (IOException e) {
      LOG.warn("cannot delete the AOF that was kept only for replicas", e);
    }
  }
}
