package dev.millrace.aof.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Marks a temporary file as in use by locking it with flock(2). Another server that starts in the
 * same directory can then tell the file from the leftovers of a killed process. Unlike a process
 * ID, the lock works across containers and disappears when its process exits.
 *
 * <p>Owned by: the thread that writes the file.
 */
public final class TemporaryFile implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TemporaryFile.class);

  private final @Nullable LockFile lock;

  private TemporaryFile(@Nullable LockFile lock) {
    this.lock = lock;
  }

  /** Marks an existing file as in use. Call {@link #close} after renaming or deleting it. */
  public static TemporaryFile hold(Path path) {
    return new TemporaryFile(lock(path));
  }

  /**
   * Deletes a file if no process is using it, which is tested by taking its lock. Keeps the file if
   * the file system does not support locks.
   *
   * @return whether the file was deleted
   */
  public static boolean deleteIfAbandoned(Path path) throws IOException {
    try (TemporaryFile held = hold(path)) {
      return held.lock != null && Files.deleteIfExists(path);
    }
  }

  private static @Nullable LockFile lock(Path path) {
    try {
      LockFile file = Volume.of(path).openLockFile(path);
      boolean locked = false;
      try {
        locked = file.lock();
        return locked ? file : null;
      } finally {
        if (!locked) {
          file.close();
        }
      }
    } catch (IOException e) {
      LOG.debug("Cannot lock {}: {}", path, e.toString());
      return null;
    }
  }

  @Override
  public void close() {
    try {
      if (lock != null) {
        lock.close();
      }
    } catch (IOException e) {
      LOG.debug("Cannot unlock a temporary file: {}", e.toString());
    }
  }
}
