package dev.millrace.engine.testing;

import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A Millrace or Redis test server in a child process, with the test's connections to it.
 *
 * <p>Owned by: the test's thread.
 */
public abstract class ProcessPeer implements Peer, AutoCloseable {
  private final String name;
  private final Path directory;
  private final boolean ownsDirectory;
  private final int port = ServerProcess.freePort();
  private final List<RespClient> clients = new ArrayList<>();
  private @Nullable ServerProcess server;

  /**
   * Creates a server without starting it.
   *
   * @param directory the data directory, or null for a temporary one that {@link #close} deletes
   */
  protected ProcessPeer(String name, @Nullable Path directory) {
    this.name = name;
    this.ownsDirectory = directory == null;
    this.directory = directory == null ? ServerProcess.newDirectory(name + "-") : directory;
  }

  /** The server's port on 127.0.0.1, which is stable across restarts. */
  @Override
  public int port() {
    return port;
  }

  /** Where the server keeps its files. */
  public Path directory() {
    return directory;
  }

  /** The process ID, for signals and for {@code /proc}. */
  public long processId() {
    return running().process().pid();
  }

  public boolean isAlive() {
    return server != null && server.process().isAlive();
  }

  /** Returns a shared connection, which is opened on first use after each server start. */
  @Override
  public RespClient client() {
    return clients.isEmpty() ? connect() : clients.getFirst();
  }

  /** Opens a new connection, which is closed when the server stops. */
  public RespClient connect() {
    RespClient client = RespClient.connect(port);
    clients.add(client);
    return client;
  }

  /** The server's output from all runs. */
  @Override
  public String log() {
    try {
      return Files.readString(logFile(), StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path logFile() {
    return directory.resolve(name + ".log");
  }

  /**
   * Starts the server and waits until it responds.
   *
   * @throws IllegalStateException with the server's output, if it does not respond
   */
  protected final void launch(List<String> command) {
    try {
      server = new ServerProcess(name, port, new ProcessBuilder(command), logFile());
      server.awaitReady();
    } catch (IOException e) {
      throw new IllegalStateException(e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(name + " was interrupted", e);
    }
  }

  /** Sends SIGKILL and waits for the process to exit. */
  public void kill() {
    running().close();
    forget();
  }

  /** Sends SIGTERM. */
  public void terminate() {
    running().process().destroy();
  }

  /** Sends SIGTERM and waits for the process to exit. */
  public void stop() {
    terminate();
    awaitExit();
  }

  /** Waits for the process to exit after a shutdown request. */
  public void awaitExit() {
    ServerProcess stopping = running();
    boolean stopped = stopping.awaitExit();
    forget();
    if (!stopped) {
      throw new IllegalStateException(name + " does not stop:\n" + log());
    }
  }

  /** Waits for the process to exit and returns its exit status. */
  public int awaitExitStatus() {
    ServerProcess stopping = running();
    awaitExit();
    return stopping.exitStatus();
  }

  private void forget() {
    server = null;
    clients.forEach(RespClient::close);
    clients.clear();
  }

  final ServerProcess running() {
    if (server == null) {
      throw new IllegalStateException("the server is not running");
    }
    return server;
  }

  /** Kills the server, and deletes its directory if temporary. */
  @Override
  public void close() {
    if (server != null) {
      kill();
    }
    if (ownsDirectory) {
      ServerProcess.delete(directory);
    }
  }
}
