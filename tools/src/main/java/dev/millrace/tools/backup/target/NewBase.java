package dev.millrace.tools.backup.target;

import dev.millrace.aof.resync.BasePart;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * A base snapshot that is being added to a backup.
 *
 * <p>Owned by: one thread at a time.
 */
public interface NewBase extends AutoCloseable {
  /** The content of an RDB file. */
  @FunctionalInterface
  interface Dataset {
    void writeTo(OutputStream out) throws IOException;

    /**
     * Returns where in the RDB file this transfer starts. {@link #writeTo} writes the rest of the
     * file. If the transfer breaks, the {@link BackupTarget} keeps the received bytes so that it
     * can resume.
     *
     * @return null if the transfer is not resumable
     */
    default @Nullable BasePart start() {
      return null;
    }
  }

  /** Stores the dataset durably, and returns its length. */
  long store(Dataset dataset) throws IOException;

  /**
   * Makes the snapshot part of the backup, after {@link #store} has written it. The backup must
   * have a segment that begins at the snapshot's replication offset. Returns false if it has none.
   */
  boolean adopt() throws IOException;

  /** Discards the snapshot unless {@link #adopt} succeeded. */
  @Override
  void close() throws IOException;
}
