package dev.millrace.engine.pipeline;

import dev.millrace.engine.memory.Memory;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;

/**
 * Recognizes the commands of a replication stream that do not change the dataset. Whatever is not
 * recognized counts as a write.
 *
 * <p>Stateless; any thread.
 */
public final class NeutralCommands {
  private static final byte[][] NAMES =
      Stream.of("ping", "publish", "spublish", "replconf", "select", "multi", "exec")
          .map(name -> name.getBytes(StandardCharsets.US_ASCII))
          .toArray(byte[][]::new);
  private static final int CRLF_BYTES = 2;

  private NeutralCommands() {}

  /** As {@link #areAll(long, long)}, for a mapped file. */
  public static boolean areAll(MemorySegment commands) {
    Memory.adopt(commands.address(), commands.byteSize());
    try {
      return areAll(commands.address(), commands.byteSize());
    } finally {
      Memory.disown(commands.address());
    }
  }

  /** Whether these bytes are whole RESP commands, none of which changes the dataset. */
  public static boolean areAll(long address, long bytes) {
    long end = address + bytes;
    long at = address;
    while (at < end) {
      int argc = header(at, end, '*');
      if (argc < 1) {
        return false;
      }
      at = nextLine(at);
      for (int i = 0; i < argc; i++) {
        int length = header(at, end, '$');
        if (length < 0) {
          return false;
        }
        long argument = nextLine(at);
        at = argument + length + CRLF_BYTES;
        if (at > end || (i == 0 && !isNeutral(argument, length))) {
          return false;
        }
      }
    }
    return true;
  }

  private static boolean isNeutral(long name, int length) {
    for (byte[] neutral : NAMES) {
      if (Memory.equalIgnoreCase(name, length, neutral)) {
        return true;
      }
    }
    return false;
  }

  /** The number in a line such as {@code $4}; -1 if there is no such line before {@code end}. */
  private static int header(long line, long end, char kind) {
    if (line >= end || Memory.getByte(line) != kind) {
      return -1;
    }
    long value = 0;
    for (long at = line + 1; at + CRLF_BYTES <= end && value <= Integer.MAX_VALUE; at++) {
      byte next = Memory.getByte(at);
      if (next < '0' || next > '9') {
        return next == '\r' ? (int) value : -1;
      }
      value = value * 10 + next - '0';
    }
    return -1;
  }

  /** Skips a line that {@link #header} has accepted. */
  private static long nextLine(long line) {
    long at = line;
    while (Memory.getByte(at) != '\r') {
      at++;
    }
    return at + CRLF_BYTES;
  }
}
