package dev.millrace.engine.sentinel;

import dev.millrace.engine.sentinel.watch.World;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs user scripts as child processes.
 *
 * <p>Owned by: the Sentinel's thread.
 */
final class Programs {
  private static final Logger LOG = LoggerFactory.getLogger(Programs.class);

  /** Java reports termination by a signal as this value plus the signal number. */
  private static final int SIGNAL_STATUS_BASE = 128;

  private final Map<Long, Process> running = new HashMap<>();
  private Path directory = Path.of("");
  private @Nullable Executor sentinel;

  /** Sets the scripts' working directory, against which their paths are resolved. */
  void workingDirectory(Path path) {
    this.directory = path;
  }

  /** Sets the executor that delivers exit callbacks on the Sentinel's thread. */
  void attach(Executor executor) {
    this.sentinel = executor;
  }

  /** Whether the name refers to an executable file. */
  boolean canRun(String name) {
    Path program = directory.resolve(fileName(name));
    return Files.isExecutable(program) && !Files.isDirectory(program);
  }

  /** Starts a script and returns its PID, or -1 on failure. */
  long start(List<String> args, World.ProgramEnd ended) {
    try {
      Process process =
          new ProcessBuilder(command(args))
              .directory(directory.toFile())
              .redirectInput(Redirect.from(new java.io.File("/dev/null")))
              .redirectOutput(Redirect.INHERIT)
              .redirectError(Redirect.INHERIT)
              .start();
      long id = process.pid();
      running.put(id, process);
      Executor executor = Objects.requireNonNull(sentinel);
      Thread.ofVirtual()
          .name("waits for " + args.getFirst())
          .start(() -> {
            int status = awaitExit(process);
            executor.execute(() -> onExit(id, status, ended));
          });
      return id;
    } catch (IOException e) {
      LOG.warn("Cannot start script {}: {}", args.getFirst(), e.getMessage());
      return -1;
    }
  }

  private List<String> command(List<String> args) {
    List<String> command = new ArrayList<>(args.stream().map(Programs::fileName).toList());
    command.set(0, directory.resolve(command.getFirst()).toString());
    return command;
  }

  /** Decodes a one-byte-per-char string as UTF-8, for use as a file name or argument. */
  private static String fileName(String bytes) {
    return new String(bytes.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
  }

  private static int awaitExit(Process process) {
    while (true) {
      try {
        return process.waitFor();
      } catch (InterruptedException e) {
        // Keep waiting; this thread has no other work.
      }
    }
  }

  private void onExit(long id, int status, World.ProgramEnd ended) {
    running.remove(id);
    boolean bySignal = status > SIGNAL_STATUS_BASE;
    ended.ended(bySignal ? 0 : status, bySignal ? status - SIGNAL_STATUS_BASE : 0);
  }

  /** Kills a script that has timed out. */
  void kill(long id) {
    Process process = running.get(id);
    if (process != null) {
      process.destroyForcibly();
    }
  }
}
