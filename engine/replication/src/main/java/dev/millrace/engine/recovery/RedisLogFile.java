package dev.millrace.engine.recovery;

import dev.millrace.engine.recovery.stream.CommandScanner;
import dev.millrace.engine.recovery.stream.NoCommandException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import org.jspecify.annotations.Nullable;

/**
 * Replays one AOF file written by redis-server. The file is unverified and may be truncated, so
 * only complete commands and transactions are applied. Annotation lines, which begin with {@code
 * #}, may appear between commands.
 *
 * <p>Stateless; runs on the replaying thread.
 */
public final class RedisLogFile {
  private RedisLogFile() {}

  /**
   * Applies the commands of a file.
   *
   * @param file the whole file, memory-mapped
   * @param from where its commands begin: 0, or the end of the RDB preamble
   * @return the position after the last complete command or transaction. Any bytes beyond it are an
   *     incomplete tail.
   * @throws IOException if the file contains malformed data or an unknown command; the message
   *     gives the offset
   */
  public static long replay(LogReplay target, MemorySegment file, long from) throws IOException {
    if (from == file.byteSize()) {
      return from;
    }
    try {
      target.replay(from, file.asSlice(from));
    } catch (NoCommandException e) {
      boolean _ = target.dropTransaction();
      return wholeUnitsEnd(file, target.lastUnitBoundary(), e);
    }
    return target.dropTransaction()
        ? wholeUnitsEnd(file, target.lastUnitBoundary(), null)
        : file.byteSize();
  }

  private static long wholeUnitsEnd(
      MemorySegment file, long from, @Nullable NoCommandException parseError) throws IOException {
    long at = from;
    long completeEnd = from;
    CommandScanner commands = new CommandScanner();
    while (at < file.byteSize()) {
      if (file.get(ValueLayout.JAVA_BYTE, at) == '#') {
        // A truncated annotation is harmless.
        at = lineEnd(file, at);
      } else {
        switch (commands.scan(file, at)) {
          case COMMAND -> at = commands.position();
          case CUT_SHORT -> {
            return completeEnd;
          }
          case NO_COMMAND -> throw new IOException("no valid command at offset " + at);
        }
      }
      if (!commands.isInTransaction()) {
        completeEnd = at;
      }
    }
    if (parseError != null) {
      // The replay failed with a parse error, but CommandScanner, which is more lenient, found
      // nothing wrong. Report the original error.
      throw parseError;
    }
    return completeEnd;
  }

  private static long lineEnd(MemorySegment file, long from) {
    for (long at = from; at < file.byteSize(); at++) {
      if (file.get(ValueLayout.JAVA_BYTE, at) == '\n') {
        return at + 1;
      }
    }
    return file.byteSize();
  }
}
