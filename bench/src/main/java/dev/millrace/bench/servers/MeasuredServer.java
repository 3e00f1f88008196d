package dev.millrace.bench.servers;

import dev.millrace.process.ServerProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A benchmarked server on a free port with its own data directory. The server is stopped and the
 * directory deleted by {@link #close}, or at JVM exit.
 *
 * <p>Owned by: the thread that started it.
 */
public final class MeasuredServer extends ServerProcess {
  private final Contender contender;
  private final List<String> directives;
  private final Path directory;
  private final ProcessFacts facts;

  /**
   * Starts a server and waits until it responds.
   *
   * @param prefix the command prefix, such as {@code taskset -c 0}
   * @param directives the directives common to all contenders
   */
  public MeasuredServer(Contender contender, List<String> prefix, List<String> directives)
      throws IOException, InterruptedException {
    this(contender, prefix, directives, freePort(), newDirectory("millrace-bench-server-"));
  }

  /** Starts a server on the given port, for directives that must refer to the port. */
  public MeasuredServer(Contender contender, List<String> directives, int port)
      throws IOException, InterruptedException {
    this(contender, List.of(), directives, port, newDirectory("millrace-bench-server-"));
  }

  private MeasuredServer(
      Contender contender, List<String> prefix, List<String> directives, int port, Path directory)
      throws IOException, InterruptedException {
    super(
        contender.title(),
        port,
        new ProcessBuilder(contender.command(prefix, port, directory, directives))
            .directory(directory.toFile()),
        directory.resolve("server.log"));
    this.contender = contender;
    this.directives = List.copyOf(directives);
    this.directory = directory;
    this.facts = new ProcessFacts(process().pid());
    try {
      awaitReady();
    } catch (IOException | InterruptedException | RuntimeException e) {
      close();
      throw e;
    }
  }

  public Contender contender() {
    return contender;
  }

  /** Sends one inline command on a new connection. */
  public String call(String command) throws IOException {
    try (PlainClient client = new PlainClient(port())) {
      return client.call(command);
    }
  }

  /** The data directory. */
  public Path directory() {
    return directory;
  }

  /** The operating system's statistics for the process. */
  public ProcessFacts facts() {
    return facts;
  }

  /**
   * Kills the server with SIGKILL and restarts it on the same directory. From then on, the caller
   * must use the returned instance.
   */
  public MeasuredServer killAndStart() throws IOException, InterruptedException {
    kill();
    return new MeasuredServer(contender, List.of(), directives, port(), directory);
  }

  /** Shuts the server down, and keeps its directory. */
  public void stop() {
    process().destroy();
    awaitExit();
  }

  /** Starts a stopped server again. From then on, the caller must use the returned instance. */
  public MeasuredServer startAsReplicaOf(int masterPort) throws IOException, InterruptedException {
    List<String> all = new ArrayList<>(directives);
    all.addAll(List.of("--replicaof", "127.0.0.1", Integer.toString(masterPort)));
    return new MeasuredServer(contender, List.of(), all, port(), directory);
  }

  /** Sends SIGKILL, which also avoids the snapshot that a shutdown may write. */
  public void kill() {
    super.close();
  }

  /** The total size of the running server's files, also on a {@link SizedVolume}. */
  public long diskBytes() {
    return bytesOf(new File("/proc/" + process().pid() + "/root", directory.toString()));
  }

  /**
   * Sums file sizes recursively. Uses {@link File}, which returns 0 instead of throwing if the
   * server has just deleted a file.
   */
  private static long bytesOf(File file) {
    File[] children = file.listFiles();
    return children == null
        ? file.length()
        : Arrays.stream(children).mapToLong(MeasuredServer::bytesOf).sum();
  }

  /** Stops the server and deletes its directory. */
  @Override
  public void close() {
    stop();
    // After killAndStart, the restarted instance shares this directory and may have deleted it
    // already.
    if (Files.exists(directory)) {
      delete(directory);
    }
  }
}
