package dev.millrace.tools.backup.target;

import dev.millrace.engine.recovery.stream.CommandScanner;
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
   * Scans the bytes in {@code [from, to)} for the end of a command or transaction. Returns the
   * position just after the first one, or -1 if there is none.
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
