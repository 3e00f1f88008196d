package dev.millrace.aof.files;

import java.io.Closeable;
import java.io.IOException;

/**
 * An open file that is used as an inter-process lock. Owned by: its {@link DirectoryLock} or {@link
 * TemporaryFile}.
 */
public interface LockFile extends Closeable {
  /**
   * Locks the file until it is closed or the process ends.
   *
   * @return false if it is locked already
   * @throws IOException if the file system has no locks
   */
  boolean lock() throws IOException;

  /** Replaces the file's content. */
  void write(String text) throws IOException;
}
