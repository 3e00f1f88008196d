package dev.millrace.engine.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Process controls that Java has no API for: signals and CPU affinity. */
public final class Signals {
  private static final int SIGINT = 2;

  private Signals() {}

  /** Sends SIGSTOP: the process is suspended, but its sockets stay open. */
  public static void freeze(long processId) {
    send("STOP", processId);
  }

  /** Sends SIGCONT to resume the process. */
  public static void thaw(long processId) {
    send("CONT", processId);
  }

  /** Sends SIGHUP, as closing a terminal does. */
  public static void hangUp(long processId) {
    send("HUP", processId);
  }

  /** Sends SIGINT, as Ctrl-C does. */
  public static void interrupt(long processId) {
    send("INT", processId);
  }

  /**
   * Returns a command prefix that restores default SIGINT handling. A test JVM started as a
   * background job ignores SIGINT, and so would its child processes.
   */
  static List<String> defaultSigintPrefix() {
    boolean ignored = (Long.parseUnsignedLong(status("SigIgn:"), 16) & 1L << (SIGINT - 1)) != 0;
    return ignored ? List.of("env", "--default-signal=INT") : List.of();
  }

  /** The CPU affinity list of this process. */
  public static String cpuList() {
    return status("Cpus_allowed_list:");
  }

  private static String status(String name) {
    try (Stream<String> lines = Files.lines(Path.of("/proc/self/status"))) {
      return lines
          .filter(line -> line.startsWith(name))
          .map(line -> line.substring(name.length()).strip())
          .findFirst()
          .orElseThrow();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Pins all current and future threads of a process to the given CPUs.
   *
   * @param cpuList a CPU list in the format of {@link #cpuList}
   */
  public static void pinToCpus(long processId, String cpuList) {
    run("taskset", "-acp", cpuList, Long.toString(processId));
  }

  /** Uses the shell's built-in kill, because minimal systems have no kill executable. */
  private static void send(String signal, long processId) {
    run("/bin/sh", "-c", "kill -s " + signal + " " + processId);
  }

  private static void run(String... command) {
    try {
      Process process =
          new ProcessBuilder(command).redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
      int status = process.waitFor();
      if (status != 0) {
        throw new IllegalStateException(String.join(" ", command) + " ended with " + status);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
