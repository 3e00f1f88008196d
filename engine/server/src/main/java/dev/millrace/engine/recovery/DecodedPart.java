package dev.millrace.engine.recovery;

import dev.millrace.engine.protocol.RequestBuffer;

/**
 * A batch of commands decoded in place from a range of the AOF.
 *
 * <p>Owned by: one thread at a time; the hand-over provides safe publication.
 */
final class DecodedPart implements AutoCloseable {
  /** The decoded commands, which point into the AOF's bytes. */
  final RequestBuffer commands = new RequestBuffer();

  /** The position of the first command, relative to the start of the AOF range being decoded. */
  long from;

  /** The end of the last command. */
  long end;

  /** Whether the AOF range ends with an incomplete command, which starts at {@link #end}. */
  boolean torn;

  @Override
  public void close() {
    commands.close();
  }
}
