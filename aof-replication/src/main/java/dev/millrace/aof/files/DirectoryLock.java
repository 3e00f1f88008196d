package dev.millrace.aof.files;

import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a server exclusive ownership of an AOF directory by locking the sibling file {@code
 * ‹directory›.lock}. The kernel releases the lock when the process exits, so a file left by a
 * killed server is harmless. The file contains:
 *
 * <pre>
 *   process 4711, port 6379, host db1     the owner, for error messages
 *   1c9a41f3e05                           a unique token for this acquisition
 *   ending                                present only while the owner shuts down
 * </pre>
 *
 * <p>The file is outside the directory because an AOF may be replaced by renaming its directory.
 *
 * <p>The owner deletes the file before unlocking it, so another process may end up locking a
 * deleted file. To detect this, each process writes its token to the file that it has locked, and
 * then opens the path again. If the token is not there, the process retries.
 *
 * <p>Thread-safe.
 */
public final class DirectoryLock implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DirectoryLock.class);

  /**
   * How long a starting server should wait in {@link #take} while the server that holds the lock is
   * shutting down.
   */
  public static final Duration SHUTDOWN_WAIT = Duration.ofSeconds(60);

  private static final String SUFFIX = ".lock";
  private static final String ENDING = "ending";
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private static final int ATTEMPTS_MAX = 100;

  // How long to wait for the lock if its owner seems to be running normally. The owner may have
  // just begun to shut down, without having recorded that in the lock file yet.
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Path path;
  private final String token;
  private String owner;
  private @Nullable LockFile file;

  private DirectoryLock(Path path, String owner, String token) {
    this.token = token;
    this.path = path;
    this.owner = owner;
  }

  /**
   * Locks an AOF directory, which need not exist yet. If the file system does not support locks or
   * the file cannot be created, logs a warning and succeeds anyway.
   *
   * @param owner a description of the caller, shown to other processes
   * @param timeout how long to wait for an owner that is shutting down
   * @throws DirectoryInUseException if it has another owner, in this or another process
   */
  public static DirectoryLock take(
      Environment environment, Path directory, String owner, Duration timeout)
      throws DirectoryInUseException {
    Path absolute = directory.toAbsolutePath().normalize();
    DirectoryLock lock =
        new DirectoryLock(
            absolute.resolveSibling(absolute.getFileName() + SUFFIX),
            owner,
            Long.toHexString(environment.nanoTime()));
    try {
      long started = environment.nanoTime();
      boolean logged = false;
      boolean shuttingDown = false;
      while (!lock.tryLock()) {
        String[] found = read(lock.path).split("\n", -1);
        // During shutdown, the lock's owner deletes the lock file just before it unlocks. So if the
        // file is missing, keep the previous value of shuttingDown.
        shuttingDown = found.length > 2 ? found[2].equals(ENDING) : shuttingDown;
        long wait = shuttingDown ? timeout.toNanos() : Math.min(timeout.toNanos(), GRACE_NANOS);
        if (environment.nanoTime() - started >= wait) {
          throw new DirectoryInUseException(absolute, found[0]);
        }
        if (shuttingDown && !logged) {
          logged = true;
          LOG.info("Waiting for {}, which is shutting down, to release {}", found[0], absolute);
        }
        environment.parkNanos(POLL_NANOS);
      }
    } catch (DirectoryInUseException e) {
      throw e;
    } catch (IOException e) {
      LOG.warn(
          "Cannot lock {} ({}): a second server could use the same directory undetected",
          absolute,
          e.getMessage());
    }
    return lock;
  }

  private boolean tryLock() throws IOException {
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      LockFile opened = Volume.of(path).createLockFile(path);
      boolean kept = false;
      try {
        if (!opened.lock()) {
          return false;
        }
        kept = isStillLinked(opened);
      } finally {
        if (!kept) {
          opened.close();
        }
      }
      if (kept) {
        file = opened;
        return true;
      }
    }
    throw new IOException(path + " does not retain the data written to it");
  }

  private boolean isStillLinked(LockFile locked) {
    try {
      locked.write(text(false));
    } catch (IOException e) {
      // We detect a deleted lock file by writing to it and reading it back. The write failed, for
      // example on a full disk, so assume that the file still exists and keep the lock.
      return true;
    }
    return read(path).equals(text(false));
  }

  /** The content of a lock file; empty if there is none. */
  private static String read(Path path) {
    try {
      return new String(Files.readAllBytes(path), StandardCharsets.UTF_8);
    } catch (IOException gone) {
      return "";
    }
  }

  private String text(boolean shuttingDown) {
    return owner + "\n" + token + "\n" + (shuttingDown ? ENDING : "");
  }

  /**
   * Records in the lock file whether this server is shutting down. If it is, a starting server
   * waits for the lock instead of failing.
   */
  public synchronized void setShuttingDown(boolean isShuttingDown) {
    writeOwner(isShuttingDown);
  }

  /** Updates the owner description in the lock file. */
  public synchronized void owner(String description) {
    owner = description;
    writeOwner(false);
  }

  private void writeOwner(boolean shuttingDown) {
    LockFile held = file;
    if (held != null) {
      try {
        held.write(text(shuttingDown));
      } catch (IOException e) {
        // The lock stays valid even if the owner description cannot be written.
        LOG.debug("Cannot write the owner to lock file {}: {}", path, e.toString());
      }
    }
  }

  /** Releases the lock. Idempotent. */
  @Override
  public synchronized void close() throws IOException {
    LockFile held = file;
    if (held != null) {
      file = null;
      try (held) {
        Files.deleteIfExists(path);
      }
    }
  }
}
