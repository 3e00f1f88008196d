package dev.millrace.tools.backup;

import dev.millrace.engine.recovery.CommandScanner;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/**
 * Scans a replication stream for the ends of commands and transactions, and for REPLCONF GETACK
 * requests.
 *
 * <p>Owned by: one thread.
 */
final class UnitFramer {
  private final CommandScanner commands = new CommandScanner();
  private boolean ackRequested;

  /**
   * Returns the position after the first command or transaction that ends in {@code [from, to)}, or
   * -1 if none does.
   */
  int nextUnitEnd(byte[] bytes, int from, int to) throws IOException {
    MemorySegment received = MemorySegment.ofArray(bytes).asSlice(0, to);
    for (long at = from; ; at = commands.position()) {
      switch (commands.scan(received, at)) {
        case NO_COMMAND -> throw new IOException("the server sent data that is not a command");
        case CUT_SHORT -> {
          return -1;
        }
        case COMMAND -> ackRequested |= commands.isNamed("replconf");
      }
      if (!commands.isInTransaction()) {
        return (int) commands.position();
      }
    }
  }

  /** Whether a REPLCONF GETACK was seen since the last call. */
  boolean takeAckRequest() {
    boolean requested = ackRequested;
    ackRequested = false;
    return requested;
  }
}
