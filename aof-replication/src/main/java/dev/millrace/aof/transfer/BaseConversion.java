package dev.millrace.aof.transfer;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Converts a base for a replica that cannot read it as it is stored. A first pass finds its length.
 *
 * <p>Owned by: the thread that has the transfer's turn.
 */
public interface BaseConversion extends AutoCloseable {
  /** Advances the first pass. Returns false once it has ended. */
  boolean measureStep() throws IOException;

  /** False if the first pass has found nothing to convert. */
  boolean isConverted();

  /** The length after conversion. */
  long bytes();

  /** Returns the next converted bytes, which are valid until the next call; null at the end. */
  @Nullable ByteBuffer convertStep() throws IOException;

  @Override
  void close();
}
