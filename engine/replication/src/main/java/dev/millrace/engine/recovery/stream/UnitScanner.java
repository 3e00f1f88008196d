package dev.millrace.engine.recovery.stream;

import dev.millrace.aof.format.StreamScanner;
import java.lang.foreign.MemorySegment;

/**
 * Finds the end of the last complete command or MULTI/EXEC transaction ("unit") in a range of the
 * replication stream.
 *
 * <p>Stateless; any thread.
 */
public final class UnitScanner implements StreamScanner {
  @Override
  public long wholeUnitsEnd(MemorySegment bytes) {
    return inPieces().lastUnitEnd(bytes);
  }

  @Override
  public long commandEnd(MemorySegment bytes, long from) {
    CommandScanner commands = new CommandScanner();
    return commands.scan(bytes, from) == CommandScanner.Found.COMMAND ? commands.position() : -1;
  }

  @Override
  public Pieces inPieces() {
    return new Units();
  }

  private static final class Units implements Pieces {
    private final CommandScanner commands = new CommandScanner();
    private CommandScanner.Found found = CommandScanner.Found.CUT_SHORT;

    @Override
    public long lastUnitEnd(MemorySegment piece) {
      long unitEnd = 0;
      for (long at = 0; at < piece.byteSize() && found != CommandScanner.Found.NO_COMMAND; ) {
        found = commands.scan(piece, at);
        at = commands.position();
        if (found == CommandScanner.Found.COMMAND && !commands.isInTransaction()) {
          unitEnd = at;
        }
      }
      return unitEnd;
    }
  }
}
