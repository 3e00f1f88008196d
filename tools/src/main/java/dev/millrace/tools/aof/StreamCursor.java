package dev.millrace.tools.aof;

import dev.millrace.engine.recovery.stream.CommandScanner;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Iterates over the commands in a piece of the replication stream, with access to their arguments.
 *
 * <p>Owned by: one thread.
 */
public final class StreamCursor {
  private static final ValueLayout.OfByte BYTE = ValueLayout.JAVA_BYTE;

  private final MemorySegment bytes;
  private final CommandScanner commands = new CommandScanner(this::recordArgument);
  private long start;
  private long end;

  private long[] positions = new long[8];
  private int[] lengths = new int[8];

  /** Positions the cursor before the first command. The bytes must start at a command boundary. */
  public StreamCursor(MemorySegment bytes) {
    this.bytes = bytes;
  }

  /**
   * Advances to the next command. Returns false if no complete command is left. Do not call this
   * again after it has returned false.
   */
  public boolean next() {
    if (commands.scan(bytes, end) != CommandScanner.Found.COMMAND) {
      return false;
    }
    start = end;
    end = commands.position();
    return true;
  }

  private void recordArgument(int argument, long position, int length) {
    if (argument == positions.length) {
      positions = Arrays.copyOf(positions, argument * 2);
      lengths = Arrays.copyOf(lengths, argument * 2);
    }
    positions[argument] = position;
    lengths[argument] = length;
  }

  /** Where the command begins. */
  public long start() {
    return start;
  }

  /** The end of the current command, which is the cursor's position. */
  public long end() {
    return end;
  }

  /** The number of arguments, including the command name. */
  public int count() {
    return commands.count();
  }

  /** The length of an argument. */
  public int length(int argument) {
    return lengths[argument];
  }

  /** Whether the command has this name, which must be given in lower case. */
  public boolean isNamed(String name) {
    if (name.length() <= Long.BYTES) {
      return commands.isNamed(name);
    }
    return lengths[0] == name.length() && text(0).equalsIgnoreCase(name);
  }

  /** Whether the command is between a MULTI and its EXEC. */
  public boolean isInTransaction() {
    return commands.isInTransaction();
  }

  /** Whether an argument has these bytes. Keys differ mostly at their ends. */
  public boolean is(int argument, byte[] value) {
    return lengths[argument] == value.length && startsWith(argument, value);
  }

  /** Whether an argument begins with these bytes. */
  public boolean startsWith(int argument, byte[] value) {
    int left = lengths[argument] >= value.length ? value.length : -1;
    while (left > 0 && at(argument, left - 1) == value[left - 1]) {
      left--;
    }
    return left == 0;
  }

  /** Whether this is a stock master's message about nodes or slots, which changes no key. */
  public boolean isClusterMessage() {
    return isNamed("cluster") && count() > 1 && text(1).matches("(?i)failover|setslot|syncslots");
  }

  /** An argument as text, with one char for each byte. */
  public String text(int argument) {
    return new String(
        bytes.asSlice(positions[argument], lengths[argument]).toArray(BYTE),
        StandardCharsets.ISO_8859_1);
  }

  /** One byte of an argument. */
  public byte at(int argument, int index) {
    return bytes.get(BYTE, positions[argument] + index);
  }
}
