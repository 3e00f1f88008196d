package dev.millrace.bench.applications;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.millrace.process.ServerProcess;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A shell command in a temporary directory. The processes that it starts end with it, and its
 * failures are reported with the end of its standard error.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class ShellJob implements Closeable {
  /** A process group also reaches the workers of a command that has crashed. */
  private static final String IN_PROCESS_GROUP =
      "set -m; trap 'kill -KILL -- -$! 2>/dev/null' EXIT; eval \"$1\" & set +m; wait $!";

  private static final int ERROR_CHARS_SHOWN = 3000;

  private final Path directory = ServerProcess.newDirectory("millrace-bench-application-");
  private final Path errors = directory.resolve("errors.log");
  private final String command;
  private final Process shell;

  /**
   * Starts the command.
   *
   * @param files resources of this package to copy into its directory
   * @param installed the value of {@code $INSTALLED}
   */
  ShellJob(String command, List<String> files, Path installed) throws IOException {
    for (String file : files) {
      try (InputStream text = ShellJob.class.getResourceAsStream(file)) {
        Files.copy(Objects.requireNonNull(text, file), directory.resolve(file));
      }
    }
    ProcessBuilder builder = new ProcessBuilder("bash", "-c", IN_PROCESS_GROUP, "bash", command);
    builder.environment().put("INSTALLED", installed.toString());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    this.command = command;
    this.shell = builder.directory(directory.toFile()).redirectError(errors.toFile()).start();
  }

  /** Writes a line and reads one. The job is killed if that takes longer than the timeout. */
  String call(String request, Duration timeout) throws IOException {
    long deadline = System.nanoTime() + timeout.toNanos();
    CompletableFuture<Void> watchdog =
        CompletableFuture.runAsync(
            shell.toHandle()::destroy,
            CompletableFuture.delayedExecutor(timeout.toMillis(), TimeUnit.MILLISECONDS));
    try {
      shell.outputWriter(UTF_8).append(request + "\n").flush();
      String reply = shell.inputReader(UTF_8).readLine();
      if (reply != null) {
        return reply;
      }
    } catch (IOException brokenPipe) {
      // The job has exited, and its own message explains more.
    } finally {
      watchdog.cancel(false);
    }
    throw failure(
        System.nanoTime() < deadline
            ? "exited with status " + awaitExit()
            : "did not reply within " + timeout.toSeconds() + " s");
  }

  void awaitSuccess() throws IOException {
    int status = awaitExit();
    if (status != 0) {
      throw failure("exited with status " + status);
    }
  }

  private int awaitExit() {
    return shell.onExit().join().exitValue();
  }

  IOException failure(String what) throws IOException {
    String text = new String(Files.readAllBytes(errors), UTF_8).strip();
    return new IOException(
        "'"
            + command
            + "' "
            + what
            + ":\n"
            + text.substring(Math.max(0, text.length() - ERROR_CHARS_SHOWN)));
  }

  @Override
  public void close() {
    shell.destroy();
    awaitExit();
    ServerProcess.delete(directory);
  }
}
