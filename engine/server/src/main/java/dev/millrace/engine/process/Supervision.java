package dev.millrace.engine.process;

import dev.millrace.backlog.SystemCall;
import dev.millrace.engine.config.ServerSettings.Supervised;
import java.io.IOException;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports status to the service manager ({@code supervised}). systemd is notified by datagrams. Its
 * timeout is extended throughout startup and shutdown, because both can be slow with a large
 * dataset. upstart waits for the process to send itself SIGSTOP.
 *
 * <p>Any thread; a dedicated thread sends the notifications.
 */
public final class Supervision {
  /** No service manager. */
  public static final Supervision NONE = new Supervision(Supervised.NO, null);

  private static final Logger LOG = LoggerFactory.getLogger(Supervision.class);
  private static final int SIGSTOP = 19;
  private static final int POLL_SECONDS = 1;
  private static final int EXTEND_EVERY_SECONDS = 10;
  private static final String EXTEND_TIMEOUT =
      "EXTEND_TIMEOUT_USEC=" + TimeUnit.SECONDS.toMicros(3L * EXTEND_EVERY_SECONDS);

  private final Supervised manager;
  private final @Nullable NotifySocket systemd;
  private final @Nullable ScheduledThreadPoolExecutor thread;

  /** Whether an operation is in progress that may exceed systemd's timeout. */
  private volatile boolean busy;

  private volatile boolean saveAnnounced;

  private Supervision(Supervised manager, @Nullable NotifySocket systemd) {
    this.manager = manager;
    this.systemd = systemd;
    this.thread =
        systemd == null
            ? null
            : new ScheduledThreadPoolExecutor(
                1, Thread.ofPlatform().daemon().name("supervision").factory());
  }

  private void start() {
    beginSlowOperation("STATUS=Millrace is loading...");
    if (thread != null) {
      var _ =
          thread.scheduleWithFixedDelay(
              this::extend, EXTEND_EVERY_SECONDS, EXTEND_EVERY_SECONDS, TimeUnit.SECONDS);
    }
  }

  /** Detects the service manager from the setting and the environment, and reports the startup. */
  static Supervision begin(Supervised wanted, Map<String, String> environment) {
    String socket = environment.get("NOTIFY_SOCKET");
    boolean hasUpstart = environment.containsKey("UPSTART_JOB");
    return switch (wanted) {
      case NO -> NONE;
      case AUTO -> hasUpstart ? upstart() : socket != null ? systemd(socket) : NONE;
      case UPSTART -> {
        if (!hasUpstart) {
          LOG.warn("upstart supervision requested, but UPSTART_JOB not found!");
        }
        yield hasUpstart ? upstart() : NONE;
      }
      case SYSTEMD -> {
        if (socket == null) {
          LOG.warn("systemd supervision error: NOTIFY_SOCKET not found!");
        }
        yield socket == null ? NONE : systemd(socket);
      }
    };
  }

  private static Supervision upstart() {
    return new Supervision(Supervised.UPSTART, null);
  }

  private static Supervision systemd(String socket) {
    LOG.info(
        "Supervised by systemd. Please make sure you set appropriate values for TimeoutStartSec and"
            + " TimeoutStopSec in your service unit.");
    Supervision supervision = new Supervision(Supervised.SYSTEMD, new NotifySocket(socket));
    supervision.start();
    return supervision;
  }

  /** The service manager's name, as shown in INFO. */
  public String name() {
    return manager.name().toLowerCase(Locale.ROOT);
  }

  /**
   * Reports readiness, once the port is open and the dataset is loaded.
   *
   * @param isReplica whether there is a master
   * @param isLinked whether the sync with the master has finished; polled by the supervision thread
   */
  void ready(boolean isReplica, BooleanSupplier isLinked) {
    busy = false;
    if (manager == Supervised.UPSTART) {
      LOG.info("supervised by upstart, will stop to signal readiness.");
      SystemCall.returningInt("kill").call(ProcessHandle.current().pid(), SIGSTOP);
    } else if (isReplica) {
      sendAsync(
          "READY=1\nSTATUS=Ready to accept connections in read-only mode. Waiting for MASTER <->"
              + " REPLICA sync");
      awaitSync(isLinked);
    } else {
      sendAsync("READY=1\nSTATUS=Ready to accept connections");
    }
  }

  private void awaitSync(BooleanSupplier isLinked) {
    if (thread != null) {
      var _ = thread.schedule(() -> checkSync(isLinked), POLL_SECONDS, TimeUnit.SECONDS);
    }
  }

  private void checkSync(BooleanSupplier isLinked) {
    if (!isLinked.getAsBoolean()) {
      awaitSync(isLinked);
    } else if (!busy) {
      sendAsync(
          "STATUS=MASTER <-> REPLICA sync: Finished with success. Ready to accept connections in"
              + " read-write mode.");
    }
  }

  /** Reports that a shutdown has started saving a snapshot. */
  public void saving() {
    saveAnnounced = true;
    beginSlowOperation("STATUS=Saving the final RDB snapshot");
  }

  /** Reports that the shutdown was aborted. */
  public void shutdownAborted() {
    if (saveAnnounced) {
      saveAnnounced = false;
      busy = false;
      sendAsync("STATUS=Error trying to save the DB, can't exit.");
    }
  }

  /** Reports that the process is exiting. */
  void stopping() {
    beginSlowOperation("STOPPING=1");
  }

  private void beginSlowOperation(String status) {
    busy = true;
    sendAsync(status + "\n" + EXTEND_TIMEOUT);
  }

  private void extend() {
    if (busy) {
      send(EXTEND_TIMEOUT);
    }
  }

  private void sendAsync(String lines) {
    if (thread != null) {
      thread.execute(() -> send(lines));
    }
  }

  private void send(String lines) {
    NotifySocket socket = systemd;
    try {
      if (socket != null) {
        socket.send(lines);
      }
    } catch (IOException e) {
      busy = false; // Stop extending systemd's timeout, but keep sending status updates.
      LOG.warn("systemd supervision error: {}", e.getMessage());
    }
  }
}
