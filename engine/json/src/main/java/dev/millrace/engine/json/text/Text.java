package dev.millrace.engine.json.text;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.Staging;
import org.jspecify.annotations.Nullable;

/**
 * A growing off-heap buffer for the work of one command.
 *
 * <p>Owned by: one thread.
 */
public final class Text implements AutoCloseable {
  /** The maximum size of a JSON document or reply. */
  public static final int BYTES_MAX = 512 << 20;

  public static final CommandError TOO_LARGE =
      new CommandError("ERR the JSON document or reply would be larger than 512 MB");

  private static final int INITIAL_BYTES = 16 << 10;
  private static final int KEPT_BYTES_MAX = 1 << 20;

  private @Nullable Region region;
  private long address;
  private int capacity;
  private int length;

  /** The buffer's address, valid until it grows. */
  public long address() {
    return address;
  }

  public int length() {
    return length;
  }

  public byte at(int position) {
    return Memory.getByte(address + position);
  }

  /** Whether {@code [from, to)} has one of these ASCII characters. */
  public boolean hasAnyOf(String characters, int from, int to) {
    for (int i = from; i < to; i++) {
      if (characters.indexOf(at(i)) >= 0) {
        return true;
      }
    }
    return false;
  }

  public void truncate(int newLength) {
    length = newLength;
  }

  /** Appends uninitialized bytes and returns their address. */
  public long extend(long bytes) {
    if (bytes > capacity - length) {
      grow(length + bytes);
    }
    long at = address + length;
    length += (int) bytes;
    return at;
  }

  public void append(int octet) {
    Memory.putByte(extend(1), (byte) octet);
  }

  /** Appends bytes from an address, which must not be inside this buffer. */
  public void append(long from, long bytes) {
    if (bytes > 0) {
      Memory.copy(from, extend(bytes), bytes);
    }
  }

  /** Like {@link #append(long, long)}, but consumes a source that is {@link Staging staged}. */
  void appendStaged(long from, long bytes) {
    if (bytes > 0) {
      Staging.copy(from, extend(bytes), bytes);
    }
  }

  public void append(String ascii) {
    long to = extend(ascii.length());
    for (int i = 0; i < ascii.length(); i++) {
      Memory.putByte(to + i, (byte) ascii.charAt(i));
    }
  }

  public void appendInteger(long value) {
    Decimal.write(extend(Decimal.length(value)), value);
  }

  /** Appends the range {@code [from, to)} of a buffer. The source may be this buffer. */
  public void append(Text source, int from, int to) {
    if (to > from) {
      long target = extend(to - (long) from);
      Memory.copy(source.address + from, target, to - (long) from);
    }
  }

  private void grow(long needed) {
    if (needed > BYTES_MAX) {
      throw TOO_LARGE;
    }
    int kept = length;
    Region larger = new Region(Math.clamp(2 * needed, INITIAL_BYTES, BYTES_MAX));
    if (kept > 0) {
      Staging.move(address, larger.address(), kept);
    }
    close();
    region = larger;
    address = larger.address();
    capacity = (int) larger.bytes();
    length = kept;
  }

  /** Empties the buffer, and frees its memory if it has grown large. */
  public void clear() {
    length = 0;
    if (capacity > KEPT_BYTES_MAX) {
      close();
    }
  }

  /** Frees the buffer. The text is empty then, and can be used again. */
  @Override
  public void close() {
    if (region != null) {
      region.close();
    }
    region = null;
    capacity = 0;
    length = 0;
  }
}
