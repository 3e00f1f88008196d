package dev.millrace.engine.persistence.files;

import dev.millrace.aof.directory.TemporaryNames;
import dev.millrace.aof.files.DirectoryInUseException;
import dev.millrace.aof.files.DirectoryLock;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.HostNames;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Locks AOF directories, so that no other server uses them.
 *
 * <p>With {@code appendonly yes}, the server uses the configured AOF directory. With {@code
 * appendonly no}, the server may still write an AOF to serve its replicas, but in a separate
 * directory. That directory's name gets a numeric suffix if several servers share a {@code dir}.
 *
 * <p>Threads: any.
 */
public final class LogDirectories implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogDirectories.class);

  private static final String REPLICAS = "-replicas";

  private final Environment environment;
  private final Map<Path, DirectoryLock> owned = new HashMap<>();
  private String owner;
  private volatile boolean isShuttingDown;

  public LogDirectories(Environment environment, Config config) {
    this.environment = environment;
    owner = describeOwner(config);
  }

  private static String describeOwner(Config config) {
    long plain = config.network.port.value();
    long port = plain != 0 ? plain : config.tls.port.value();
    String process = "process " + ProcessHandle.current().pid();
    // PIDs are not unique across containers.
    String host = HostNames.ofMachine();
    return process + (port == 0 ? "" : ", port " + port) + (host.isEmpty() ? "" : ", host " + host);
  }

  /**
   * Locks a directory for this server, unless it already holds the lock.
   *
   * @param timeout how long to wait for an owner that is shutting down
   * @return true if the lock was newly acquired
   * @throws DirectoryInUseException if another server owns it; the message names the owner
   */
  public synchronized boolean lock(Path directory, Duration timeout)
      throws DirectoryInUseException {
    if (owned.containsKey(directory)) {
      return false;
    }
    owned.put(directory, DirectoryLock.take(environment, directory, owner, timeout));
    return true;
  }

  /** Whether this server holds the lock on a directory. */
  public synchronized boolean isLocked(Path directory) {
    return owned.containsKey(directory);
  }

  /** Releases the lock on a directory. */
  public synchronized void unlock(Path directory) throws IOException {
    DirectoryLock lock = owned.remove(directory);
    if (lock != null) {
      lock.close();
    }
  }

  /**
   * Locks and returns a directory for an AOF that only serves replicas. Tries the suffixes {@code
   * -replicas}, {@code -replicas-2} and so on, until it finds a directory that no other server
   * uses.
   */
  public synchronized Path lockForReplicas(Path logDirectory) throws IOException {
    for (int number = 1; ; number++) {
      String numbered = REPLICAS + (number == 1 ? "" : "-" + number);
      Path free = logDirectory.resolveSibling(logDirectory.getFileName() + numbered);
      try {
        lock(free, Duration.ZERO);
        return free;
      } catch (DirectoryInUseException e) {
        // Try the next number.
      }
    }
  }

  /** Deletes replica-only AOFs left behind by servers that are no longer running. */
  public void deleteOrphanedReplicaLogs(Path logDirectory) throws IOException {
    Path data = logDirectory.resolveSibling("");
    if (!Files.isDirectory(data)) {
      return;
    }
    Pattern name =
        Pattern.compile(Pattern.quote(logDirectory.getFileName() + REPLICAS) + "(-\\d+)?");
    List<Path> candidates;
    try (Stream<Path> files = Files.list(data)) {
      candidates = files.filter(f -> name.matcher(f.getFileName().toString()).matches()).toList();
    }
    for (Path directory : candidates) {
      try (DirectoryLock _ = DirectoryLock.take(environment, directory, owner, Duration.ZERO)) {
        OldLogs.delete(directory);
      } catch (DirectoryInUseException e) {
        // Skip the directory: the server that owns it is still running.
      }
    }
  }

  /**
   * Deletes leftover temporary files from the AOF directory, such as the snapshot of a killed
   * BGREWRITEAOF. With {@code appendonly no} the AOF is never opened, so nothing else would remove
   * them.
   */
  public void deleteTemporaryFiles(Path logDirectory) {
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(
            logDirectory, file -> TemporaryNames.matches(String.valueOf(file.getFileName())))) {
      for (Path file : files) {
        try (DirectoryLock _ =
            DirectoryLock.take(environment, logDirectory, owner, Duration.ZERO)) {
          Files.deleteIfExists(file);
        }
      }
    } catch (NoSuchFileException | DirectoryInUseException e) {
      // Nothing to delete: the AOF directory does not exist, or another server is using it.
    } catch (IOException | DirectoryIteratorException e) {
      LOG.warn("Cannot remove temporary files from {}: {}", logDirectory, e.toString());
    }
  }

  /**
   * Records in the lock files whether this server is shutting down, so that a new server knows to
   * wait for the locks. Must not be called on the executor thread.
   */
  public void setShuttingDown(boolean value) {
    isShuttingDown = value;
    // A shutdown that hung here could not log that it waits for the disk.
    environment.newThread("lock-notice", this::writeShuttingDown).start();
  }

  private synchronized void writeShuttingDown() {
    owned.values().forEach(lock -> lock.setShuttingDown(isShuttingDown));
  }

  /** Updates the owner recorded in the locks after a port change. */
  public synchronized void portChanged(Config config) {
    owner = describeOwner(config);
    owned.values().forEach(lock -> lock.owner(owner));
  }

  /** Releases all locks. */
  @Override
  public synchronized void close() throws IOException {
    for (DirectoryLock lock : owned.values()) {
      lock.close();
    }
    owned.clear();
  }
}
