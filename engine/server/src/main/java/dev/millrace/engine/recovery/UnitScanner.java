package dev.millrace.engine.recovery;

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
    CommandScanner commands = new CommandScanner();
    long completeEnd = 0;
    while (commands.scan(bytes, commands.position()) == CommandScanner.Found.COMMAND) {
      if (!commands.isInTransaction()) {
        completeEnd = commands.position();
      }
    }
    return completeEnd;
  }

  @Override
  public long commandEnd(MemorySegment bytes, long from) {
    CommandScanner commands = new CommandScanner();
    return commands.scan(bytes, from) == CommandScanner.Found.COMMAND ? commands.position() : -1;
  }
}
