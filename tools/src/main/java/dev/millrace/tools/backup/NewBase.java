package dev.millrace.tools.backup;

import dev.millrace.aof.resync.BasePart;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * A base snapshot that is being added to a backup.
 *
 * <p>Owned by: one thread at a time.
 */
interface NewBase extends AutoCloseable {
  /** The content of an RDB file. */
  @FunctionalInterface
  interface Dataset {
    void writeTo(OutputStream out) throws IOException;

    /**
     * Returns the position in the RDB file at which this transfer starts, or null if the transfer
     * is not resumable. {@link #writeTo} writes only the bytes from that position on. If a
     * resumable transfer breaks, the {@link BackupTarget} keeps the bytes received so far.
     */
    default @Nullable BasePart start() {
      return null;
    }
  }

  /** Stores the dataset durably, and returns its length. */
  long store(Dataset dataset) throws IOException;

  /**
   * Adds the stored snapshot to the backup. Returns false if no segment begins at the snapshot's
   * offset.
   */
  boolean adopt() throws IOException;

  /** Discards the snapshot unless {@link #adopt} succeeded. */
  @Override
  void close() throws IOException;
}
