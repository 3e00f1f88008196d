package dev.millrace.engine.bloom;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.MurmurHash;
import dev.millrace.engine.value.ModuleRdb;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;

/**
 * Count-min sketches (Cormode and Muthukrishnan, 2005): rows of unsigned 32-bit counters, which
 * saturate. An item has one counter in each row, and the smallest of them is its estimate.
 *
 * <pre>
 *  head:  width 8 | depth 8 | total of all increments 8
 * </pre>
 *
 * <p>Owned by: executor thread.
 */
final class CountMinType extends SketchType {
  static final long COUNT_MAX = 0xffff_ffffL;

  /** Bounds the time per item. A useful depth has two digits. */
  private static final int DEPTH_MAX = 1 << 20;

  /** The encoding of Redis 8.12, which also reads the earlier one that Millrace writes. */
  private static final int WITH_CELL_SIZE = 1;

  private static final int WIDTH = Layout.HEAD_FIELDS;
  private static final int DEPTH = WIDTH + 8;
  private static final int TOTAL = DEPTH + 8;
  private static final Layout LAYOUT = new Layout(TOTAL + 8, Layout.SLOT_FIELDS);

  CountMinType(int entryType, SlabAllocator memory, Keyspace keyspace) {
    super("CMSk-TYPE", 0, LAYOUT, entryType, memory, keyspace);
  }

  static long width(long head) {
    return Memory.getLong(head + WIDTH);
  }

  static long depth(long head) {
    return Memory.getLong(head + DEPTH);
  }

  static long total(long head) {
    return Memory.getLong(head + TOTAL);
  }

  /** The size of a table, or 0 if it would be empty or too large. */
  static long tableBytes(long width, long depth, int cellBytes) {
    return width < 1
            || depth < 1
            || depth > DEPTH_MAX
            || width > Layout.ARRAY_BYTES_MAX / cellBytes / depth
        ? 0
        : width * depth * cellBytes;
  }

  /** The index of an item's cell in one row of a table. */
  static long cell(long item, int bytes, long row, long width) {
    return row * width
        + Integer.remainderUnsigned(MurmurHash.hash32(item, bytes, (int) row), (int) width);
  }

  /**
   * Creates an empty sketch at the command's key. Returns the entry, or 0 if the sketch does not
   * fit.
   */
  long create(Call call, long width, long depth) {
    long bytes = tableBytes(width, depth, Integer.BYTES);
    if (bytes == 0 || !hasRoomFor(call, bytes)) {
      return 0;
    }
    try (Draft sketch = draft()) {
      Memory.putLong(sketch.head() + WIDTH, width);
      Memory.putLong(sketch.head() + DEPTH, depth);
      sketch.append(bytes);
      return sketch.store(call);
    }
  }

  /** Counts an item, and returns its new estimate. */
  long add(long head, long item, int bytes, long increment) {
    long counters = LAYOUT.array(head, 0);
    long width = width(head);
    long estimate = COUNT_MAX;
    for (long row = depth(head) - 1; row >= 0; row--) {
      long offset = cell(item, bytes, row, width) * Integer.BYTES;
      long count = Layout.getUnsignedInt(counters + offset);
      count += Math.min(increment, COUNT_MAX - count);
      walks.aboutToWrite(counters, offset, offset + Integer.BYTES);
      Memory.putInt(counters + offset, (int) count);
      estimate = Math.min(estimate, count);
    }
    Layout.addLong(head + TOTAL, increment);
    return estimate;
  }

  /** Whether {@link #add} would leave a counter or the total short of the true sum. */
  static boolean overflows(long head, long item, int bytes, long increment) {
    long counters = LAYOUT.array(head, 0);
    boolean overflows = total(head) + increment < 0;
    for (long row = depth(head) - 1; row >= 0; row--) {
      long offset = cell(item, bytes, row, width(head)) * Integer.BYTES;
      overflows |= increment > COUNT_MAX - Layout.getUnsignedInt(counters + offset);
    }
    return overflows;
  }

  static long estimate(long head, long item, int bytes) {
    long counters = LAYOUT.array(head, 0);
    long width = width(head);
    long estimate = COUNT_MAX;
    for (long row = depth(head) - 1; row >= 0; row--) {
      estimate =
          Math.min(
              estimate,
              Layout.getUnsignedInt(counters + cell(item, bytes, row, width) * Integer.BYTES));
    }
    return estimate;
  }

  /**
   * Replaces a sketch by a weighted sum of sketches with its dimensions, of which it may be one.
   *
   * @return false, with nothing changed, if a sum is out of range
   */
  boolean merge(long head, long[] sources, long[] weights) {
    long bytes = LAYOUT.bytes(head, 0);
    long total = 0;
    try {
      for (int i = 0; i < sources.length; i++) {
        total = Math.addExact(total, Math.multiplyExact(total(sources[i]), weights[i]));
      }
      for (long offset = 0; offset < bytes; offset += Integer.BYTES) {
        long sum = sumAt(offset, sources, weights);
        if (total < 0 || sum < 0 || sum > COUNT_MAX) {
          return false;
        }
      }
    } catch (ArithmeticException overflow) {
      return false;
    }
    long counters = LAYOUT.array(head, 0);
    walks.finish(counters);
    for (long offset = 0; offset < bytes; offset += Integer.BYTES) {
      Memory.putInt(counters + offset, (int) sumAt(offset, sources, weights));
    }
    Memory.putLong(head + TOTAL, total);
    return true;
  }

  private static long sumAt(long offset, long[] sources, long[] weights) {
    long sum = 0;
    for (int i = 0; i < sources.length; i++) {
      long count = Layout.getUnsignedInt(LAYOUT.array(sources[i], 0) + offset);
      sum = Math.addExact(sum, Math.multiplyExact(count, weights[i]));
    }
    return sum;
  }

  @Override
  void write(long head, ValueSink to, ArraySink arrays) {
    ModuleRdb.writeUnsigned(to, width(head));
    ModuleRdb.writeUnsigned(to, depth(head));
    ModuleRdb.writeUnsigned(to, total(head));
    arrays.string(LAYOUT.array(head, 0), LAYOUT.bytes(head, 0));
    ModuleRdb.end(to);
  }

  @Override
  public boolean readsVersion(int stored) {
    return stored <= WITH_CELL_SIZE;
  }

  @Override
  void read(int version, ValueSource from, Draft into) throws IOException {
    long head = into.head();
    Memory.putLong(head + WIDTH, ModuleRdb.readUnsigned(from));
    Memory.putLong(head + DEPTH, ModuleRdb.readUnsigned(from));
    Memory.putLong(head + TOTAL, ModuleRdb.readUnsigned(from));
    long cellBytes = version == WITH_CELL_SIZE ? ModuleRdb.readUnsigned(from) : Integer.BYTES;
    if (cellBytes != Integer.BYTES) {
      throw ValueFormatException.skippableType(
          "unsupported count-min sketch with CELL_SIZE " + cellBytes, name());
    }
    long bytes = tableBytes(width(head), depth(head), Integer.BYTES);
    require(bytes > 0, "dimensions");
    into.append(from, bytes);
    ModuleRdb.readEnd(from);
  }
}
