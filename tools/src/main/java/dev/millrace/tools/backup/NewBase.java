package dev.millrace.tools.backup;

import dev.millrace.aof.resync.BasePart;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * A base that is being added to the current branch.
 *
 * <p>Owned by: one thread at a time.
 */
interface NewBase extends AutoCloseable {
  /** The content of an RDB file. */
  @FunctionalInterface
  interface Dataset {
    void writeTo(OutputStream out) throws IOException;

    /**
     * The resume position announced by the master, or null if the transfer is not resumable. Only
     * the bytes after it are written, and the target keeps a partial base if the connection breaks.
     */
    default @Nullable BasePart start() {
      return null;
    }
  }

  /** Stores the dataset durably, and returns its length. */
  long store(Dataset dataset) throws IOException;

  /** Makes it a base of the branch; false if no segment begins at its offset. */
  boolean adopt() throws IOException;

  /** Discards it, unless it was adopted. */
  @Override
  void close() throws IOException;
}
