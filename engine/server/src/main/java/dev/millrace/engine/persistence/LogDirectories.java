package dev.millrace.engine.persistence;

import dev.millrace.aof.TemporaryNames;
import dev.millrace.aof.files.DirectoryInUseException;
import dev.millrace.aof.files.DirectoryLock;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.config.Config;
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
 * The log directories that belong to this server, of which no other server reads or writes a byte:
 * that of {@code appendonly yes}, and one for replicas with {@code appendonly no}, which has a
 * number when other servers keep theirs in the same {@code dir}.
 *
 * <p>Threads: any.
 */
public final class LogDirectories implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogDirectories.class);

  private static final String REPLICAS = "-replicas";

  private final Environment environment;
  private final Map<Path, DirectoryLock> owned = new HashMap<>();
  private String owner;

  LogDirectories(Environment environment, Config config) {
    this.environment = environment;
    owner = described(config);
  }

  private static String described(Config config) {
    long plain = config.network.port.value();
    long port = plain != 0 ? plain : config.tls.port.value();
    String process = "process " + ProcessHandle.current().pid();
    String host = host();
    return process + (port == 0 ? "" : ", port " + port) + (host.isEmpty() ? "" : ", host " + host);
  }

  /** Process IDs repeat from container to container. */
  private static String host() {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
    } catch (IOException e) {
      return "";
    }
  }

  /**
   * Has a directory belong to this server from now on, if it does not already.
   *
   * @param patience how long to wait for an owner that is ending
   * @return whether it did not
   * @throws DirectoryInUseException when it is another's: whose
   */
  public synchronized boolean own(Path directory, Duration patience)
      throws DirectoryInUseException {
    if (owned.containsKey(directory)) {
      return false;
    }
    owned.put(directory, DirectoryLock.take(environment, directory, owner, patience));
    return true;
  }

  /** Lets others have it. */
  public synchronized void leave(Path directory) throws IOException {
    DirectoryLock lock = owned.remove(directory);
    if (lock != null) {
      lock.close();
    }
  }

  /** Makes a directory for replicas this server's own, the first that no other server has. */
  synchronized Path ownForReplicas(Path logDirectory) throws IOException {
    for (int number = 1; ; number++) {
      String numbered = REPLICAS + (number == 1 ? "" : "-" + number);
      Path free = logDirectory.resolveSibling(logDirectory.getFileName() + numbered);
      try {
        own(free, Duration.ZERO);
        return free;
      } catch (DirectoryInUseException e) {
        // The next one, then.
      }
    }
  }

  /** Deletes what servers have left that kept a log for replicas only, and are gone. */
  public void deleteLeftForReplicas(Path logDirectory) throws IOException {
    Path data = logDirectory.resolveSibling("");
    if (!Files.isDirectory(data)) {
      return;
    }
    Pattern name =
        Pattern.compile(Pattern.quote(logDirectory.getFileName() + REPLICAS) + "(-\\d+)?");
    List<Path> left;
    try (Stream<Path> files = Files.list(data)) {
      left = files.filter(f -> name.matcher(f.getFileName().toString()).matches()).toList();
    }
    for (Path directory : left) {
      try (DirectoryLock _ = DirectoryLock.take(environment, directory, owner, Duration.ZERO)) {
        OldLogs.delete(directory);
      } catch (DirectoryInUseException e) {
        // Its server is at work.
      }
    }
  }

  /**
   * Deletes the temporary files of an AOF that a start with {@code appendonly no} does not open,
   * such as the base of a killed BGREWRITEAOF. Nothing else would.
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
      // There is no AOF, or it is another server's.
    } catch (IOException | DirectoryIteratorException e) {
      LOG.warn("Cannot remove temporary files from {}: {}", logDirectory, e.toString());
    }
  }

  /** Who wants them next may wait for them; or not, after all. Not for the executor. */
  public synchronized void ending(boolean isEnding) {
    owned.values().forEach(lock -> lock.ending(isEnding));
  }

  /** The port is another. */
  public synchronized void portChanged(Config config) {
    owner = described(config);
    owned.values().forEach(lock -> lock.owner(owner));
  }

  /** Lets others have them all. */
  @Override
  public synchronized void close() throws IOException {
    for (DirectoryLock lock : owned.values()) {
      lock.close();
    }
    owned.clear();
  }
}
