package dev.millrace.process;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A server running as a child process on a local port, with its output in a file. It is killed when
 * this JVM exits.
 *
 * <p>Owned by: the thread that started it; any thread may call {@link #close}.
 */
public class ServerProcess implements AutoCloseable {
  private static final long START_NANOS_MAX = TimeUnit.SECONDS.toNanos(120);
  private static final int REPLY_MILLIS_MAX = 20_000;
  private static final int POLL_MILLIS = 10;
  private static final int STOP_SECONDS_MAX = 60;
  private static final int LOG_LINES_SHOWN = 30;

  /**
   * The start of the port range. The range is below the ephemeral ports of Linux, as are the bus
   * and Raft ports at {@code port + 10000}.
   */
  private static final int FIRST_PORT = 10_000;

  private static final int PORTS = 10_000;

  /** Multiplies the PID to pick a starting port, so that concurrent processes start far apart. */
  private static final int PORT_STRIDE = 1009;

  /** The lock file for port reservations. A process reserves port N by locking byte N. */
  private static final Path CLAIMS =
      Path.of(
          System.getProperty("java.io.tmpdir"),
          "millrace-ports-" + System.getProperty("user.name"));

  private static final AtomicInteger NEXT_PORT =
      new AtomicInteger((int) (ProcessHandle.current().pid() * PORT_STRIDE % PORTS));

  private static final Set<Process> RUNNING = ConcurrentHashMap.newKeySet();
  private static final Set<Path> DIRECTORIES = ConcurrentHashMap.newKeySet();

  static {
    // Clean up child processes and temporary data even if the run is interrupted.
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(() -> {
              RUNNING.forEach(ServerProcess::kill);
              DIRECTORIES.forEach(ServerProcess::delete);
            }));
  }

  private static @Nullable FileChannel claims;

  private final String name;
  private final int port;
  private final Path log;
  private final Process process;

  /**
   * Starts the process; {@link #awaitReady} waits until it is ready.
   *
   * @param name the name used in messages
   * @param port the port set on its command line
   * @param log the file that its output is appended to
   */
  public ServerProcess(String name, int port, ProcessBuilder program, Path log) throws IOException {
    this.name = name;
    this.port = port;
    this.log = log;
    this.process =
        program
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
    RUNNING.add(process);
  }

  /**
   * Returns a free port that should stay free until a server binds it. The port is outside the
   * ephemeral range. A file lock keeps this user's other processes from picking it until this JVM
   * exits.
   */
  public static synchronized int freePort() {
    for (int tries = 0; tries < PORTS; tries++) {
      int port = FIRST_PORT + Math.floorMod(NEXT_PORT.getAndIncrement(), PORTS);
      // Reserve the port first, and only then bind it to see whether it is free. Otherwise this
      // brief bind could block another process that has reserved the port.
      if (!claim(port)) {
        continue;
      }
      try (ServerSocket _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        return port;
      } catch (BindException taken) {
        // Try the next port.
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    throw new IllegalStateException("no port is free");
  }

  /** Reserves a port until this process exits; false if another process has it. */
  private static boolean claim(int port) {
    try {
      FileChannel open = claims;
      if (open == null) {
        open = FileChannel.open(CLAIMS, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        claims = open;
      }
      return open.tryLock(port, 1, false) != null;
    } catch (OverlappingFileLockException ours) {
      // This process reserved the port on an earlier pass through the port range, and may reuse it.
      return true;
    } catch (IOException e) {
      // The lock file is unusable, so continue without a reservation. Collisions are still
      // unlikely, because each process starts at a different part of the port range.
      return true;
    }
  }

  /** Creates a temporary directory, which is removed by {@link #delete} or at JVM exit. */
  public static Path newDirectory(String prefix) {
    try {
      Path directory = Files.createTempDirectory(prefix);
      DIRECTORIES.add(directory);
      return directory;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Deletes a directory recursively. */
  public static void delete(Path directory) {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    DIRECTORIES.remove(directory);
  }

  /**
   * Waits until the server replies to PING and has finished loading.
   *
   * @throws IOException with the tail of its output, if it exits or takes over two minutes
   */
  public final void awaitReady() throws IOException, InterruptedException {
    long deadline = System.nanoTime() + START_NANOS_MAX;
    while (!isReady() || !process.isAlive()) {
      if (process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
        throw new IOException(
            name
                + " did not start; it exited with status "
                + process.exitValue()
                + ":\n"
                + lastLines());
      }
      if (System.nanoTime() > deadline) {
        throw new IOException(name + " does not respond:\n" + lastLines());
      }
    }
  }

  private boolean isReady() {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(REPLY_MILLIS_MAX);
      socket.getOutputStream().write("PING\r\n".getBytes(StandardCharsets.US_ASCII));
      String reply =
          new BufferedReader(
                  new InputStreamReader(socket.getInputStream(), StandardCharsets.ISO_8859_1))
              .readLine();
      return reply != null && !reply.startsWith("-LOADING");
    } catch (IOException notYet) {
      return false;
    }
  }

  /** The name used in messages. */
  public final String name() {
    return name;
  }

  public final int port() {
    return port;
  }

  public final Process process() {
    return process;
  }

  /** Sends SIGSTOP. The sockets stay open, so to its peers the machine appears unreachable. */
  public final void pause() throws IOException, InterruptedException {
    signal("STOP");
  }

  /** Sends SIGCONT, which has no effect if the process is not paused. */
  public final void resume() throws IOException, InterruptedException {
    signal("CONT");
  }

  private void signal(String signal) throws IOException, InterruptedException {
    // Use the shell's built-in kill, because minimal systems have no kill executable.
    String command = "kill -s " + signal + " " + process.pid();
    if (new ProcessBuilder("/bin/sh", "-c", command).start().waitFor() != 0) {
      throw new IOException("cannot send SIG" + signal + " to " + name);
    }
  }

  /** The tail of the server's output. */
  public final String lastLines() {
    try {
      List<String> lines = Files.readString(log, StandardCharsets.ISO_8859_1).lines().toList();
      int from = Math.max(0, lines.size() - LOG_LINES_SHOWN);
      return String.join("\n", lines.subList(from, lines.size()));
    } catch (IOException e) {
      return "(its log cannot be read: " + e.getMessage() + ")";
    }
  }

  /**
   * Waits for a requested shutdown, and kills the process after a minute.
   *
   * @return whether it exited by itself
   */
  public final boolean awaitExit() {
    try {
      return process.waitFor(STOP_SECONDS_MAX, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } finally {
      kill(process);
    }
  }

  /** The process's exit status. Valid only after the process has exited. */
  public final int exitStatus() {
    return process.exitValue();
  }

  /** Kills the process, even if it is paused. */
  @Override
  public void close() {
    kill(process);
  }

  private static void kill(Process process) {
    // A child, such as a forked snapshot process, would otherwise keep writing.
    process.children().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
    try {
      process.waitFor();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    RUNNING.remove(process);
  }
}
