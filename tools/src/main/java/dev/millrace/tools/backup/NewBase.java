package dev.millrace.tools.backup;

import dev.millrace.aof.resync.BasePart;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * A base on its way into a branch that is being written.
 *
 * <p>Owned by: one thread at a time.
 */
interface NewBase extends AutoCloseable {
  /** The content of an RDB file. */
  @FunctionalInterface
  interface Dataset {
    void writeTo(OutputStream out) throws IOException;

    /**
     * The master's announcement if the transfer can be resumed, and otherwise null. Only the bytes
     * after this part are written, and the target keeps what it has if the connection breaks.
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
