package dev.millrace.tools.demo;

import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Owns the demo's files and processes, and cleans them up even if the demo is interrupted.
 *
 * <p>Owned by: the demo's thread; the JVM's shutdown hook also does the work of {@link #close}.
 */
final class DemoDirectory implements AutoCloseable {
  private final Path path;
  private final boolean kept;
  private final List<ServerProcess> servers = new ArrayList<>();
  private final Thread atShutdown = new Thread(this::cleanUp, "demo-end");
  private boolean ended;

  /**
   * Creates a directory inside {@code parent}.
   *
   * @param kept whether to keep the files afterwards
   */
  DemoDirectory(Path parent, boolean kept) throws IOException {
    this.path = Files.createTempDirectory(parent, "millrace-demo-");
    this.kept = kept;
    Runtime.getRuntime().addShutdownHook(atShutdown);
  }

  Path path() {
    return path;
  }

  Path subdirectory(String name) throws IOException {
    return Files.createDirectory(path.resolve(name));
  }

  /** Starts a server that logs to {@code <name>.log} and is killed on close. */
  synchronized ServerProcess start(String name, int port, List<String> command) throws IOException {
    if (ended) {
      throw new IOException("the demo was interrupted");
    }
    ServerProcess server =
        new ServerProcess(
            name, port, new ProcessBuilder(command), path.resolve(name.replace(' ', '-') + ".log"));
    servers.add(server);
    return server;
  }

  @Override
  public void close() {
    cleanUp();
    try {
      Runtime.getRuntime().removeShutdownHook(atShutdown);
    } catch (IllegalStateException e) {
      // The JVM is already shutting down. Its hook calls cleanUp() too, which is idempotent.
      return;
    }
  }

  private synchronized void cleanUp() {
    if (ended) {
      return;
    }
    ended = true;
    servers.reversed().forEach(ServerProcess::close);
    if (!kept) {
      delete();
    }
  }

  private void delete() {
    try {
      ServerProcess.delete(path);
    } catch (UncheckedIOException e) {
      System.err.println("demo: " + path + " could not be removed: " + e.getMessage());
    }
  }
}
