package dev.millrace.packages.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Runs the background tasks of the Kubernetes test cluster, and logs events. While the test waits
 * in {@link #await}, that method throws if any background task has failed. Thread-safe.
 */
final class Supervisor {
  /** The interval of all polling loops. */
  static final Duration TICK = Duration.ofMillis(200);

  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final Path logs;
  private final PrintStream events;
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();

  interface Task {
    void run() throws Exception;
  }

  Supervisor(Path logs) throws IOException {
    this.logs = logs;
    if (Files.exists(logs)) {
      ServerProcess.delete(logs);
    }
    Files.createDirectories(logs);
    events = new PrintStream(log("events").toFile(), UTF_8);
  }

  /** Returns the path of a log file. Logs are kept after the cluster stops. */
  Path log(String name) {
    return logs.resolve(name + ".log");
  }

  void record(String event) {
    events.println(Instant.now().truncatedTo(ChronoUnit.MILLIS) + " " + event);
  }

  void start(Task task) {
    Thread.startVirtualThread(() -> {
      try {
        task.run();
      } catch (Exception e) {
        failures.add(e);
        e.printStackTrace(events);
      }
    });
  }

  void repeat(Task task) {
    start(() -> {
      while (true) {
        task.run();
        Thread.sleep(TICK);
      }
    });
  }

  /** Starts a program that must run as long as the cluster does. */
  void keepRunning(String name, String... command) throws IOException {
    Process process = Programs.start(log(name), List.of(command));
    start(() -> {
      throw new IOException(name + " has exited with status " + process.waitFor());
    });
  }

  /** Waits until a condition holds. */
  void await(String what, Callable<Boolean> condition) throws Exception {
    Instant deadline = Instant.now().plus(TIMEOUT);
    while (!condition.call()) {
      if (!failures.isEmpty() || Instant.now().isAfter(deadline)) {
        throw new AssertionError(
            "Gave up waiting until " + what + ". The logs are in " + logs, failures.peek());
      }
      Thread.sleep(TICK);
    }
  }
}
