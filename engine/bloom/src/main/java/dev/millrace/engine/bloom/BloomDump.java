package dev.millrace.engine.bloom;

import dev.millrace.engine.memory.Memory;

/**
 * The header of BF.SCANDUMP and BF.LOADCHUNK: a filter's metadata without its bit arrays, packed
 * little-endian as in RedisBloom.
 *
 * <pre>
 *  items 8 | filters 4 | options 4 | growth 4 | per filter:
 *    bytes 8 | bits 8 | items 8 | error 8 | bits per item 8 | hashes 4 | capacity 8 | log2(bits) 1
 * </pre>
 *
 * Static functions over addresses; executor thread.
 */
final class BloomDump {
  private static final int HEAD_BYTES = 20;
  private static final int FILTER_BYTES = 53;
  private static final int OPTIONS_KNOWN =
      BloomChain.OPTION_NO_ROUNDING | BloomChain.OPTION_64_BIT | BloomChain.OPTION_NO_SCALING;
  private static final int OPTIONS_NEEDED =
      BloomChain.OPTION_NO_ROUNDING | BloomChain.OPTION_64_BIT;

  private BloomDump() {}

  static int headerBytes(int filters) {
    return HEAD_BYTES + filters * FILTER_BYTES;
  }

  static void writeHeader(long chain, long to) {
    int filters = BloomChain.filters(chain);
    Memory.putLong(to, BloomChain.items(chain));
    Memory.putInt(to + 8, filters);
    Memory.putInt(to + 12, BloomChain.options(chain));
    Memory.putInt(to + 16, BloomChain.growth(chain));
    long at = to + HEAD_BYTES;
    for (int i = 0; i < filters; i++) {
      Memory.putLong(at, BloomChain.LAYOUT.bytes(chain, i));
      Memory.putLong(at + 8, BloomChain.bits(chain, i));
      Memory.putLong(at + 16, BloomChain.items(chain, i));
      Memory.putLong(at + 24, Double.doubleToRawLongBits(BloomChain.error(chain, i)));
      Memory.putLong(at + 32, Double.doubleToRawLongBits(BloomChain.bitsPerItem(chain, i)));
      Memory.putInt(at + 40, BloomChain.hashes(chain, i));
      Memory.putLong(at + 44, BloomChain.capacity(chain, i));
      Memory.putByte(at + 52, (byte) 0);
      at += FILTER_BYTES;
    }
  }

  /** Creates the empty sub-filters of a valid header. */
  static void readHeader(long header, SketchType.Draft into) {
    BloomChain.putOptions(into.head(), Memory.getInt(header + 12), Memory.getInt(header + 16));
    for (int i = 0; i < Memory.getInt(header + 8); i++) {
      long at = header + headerBytes(i);
      into.append(Memory.getLong(at));
      BloomChain.describeLast(
          into.head(),
          Memory.getLong(at + 44),
          Layout.getDouble(at + 24),
          Layout.getDouble(at + 32));
      BloomChain.countItems(into.head(), Memory.getLong(at + 16));
    }
  }

  /**
   * Whether a serialized filter can be loaded. Its option flags must be those that RedisBloom 2
   * sets, because earlier versions hash items differently.
   */
  static boolean isSupported(long options, long growth) {
    return (options & ~OPTIONS_KNOWN) == 0
        && (options & OPTIONS_NEEDED) == OPTIONS_NEEDED
        && growth >= 0
        && growth <= Integer.MAX_VALUE;
  }

  /** The size of the bit arrays that a header describes, or 0 if it is invalid. */
  static long describedBytes(long header, long length) {
    int filters = length < HEAD_BYTES ? 0 : Memory.getInt(header + 8);
    if (filters < 1
        || filters > BloomChain.FILTERS_MAX
        || length != headerBytes(filters)
        || !isSupported(Memory.getInt(header + 12), Memory.getInt(header + 16))) {
      return 0;
    }
    long items = 0;
    long bytes = 0;
    for (int i = 0; i < filters; i++) {
      long at = header + HEAD_BYTES + (long) i * FILTER_BYTES;
      double error = Double.longBitsToDouble(Memory.getLong(at + 24));
      double bitsPerItem = Double.longBitsToDouble(Memory.getLong(at + 32));
      long own = Memory.getLong(at + 16);
      boolean isValid =
          BloomChain.isValid(
                  Memory.getLong(at + 44),
                  error,
                  bitsPerItem,
                  Memory.getInt(at + 40),
                  Memory.getLong(at + 8),
                  Memory.getLong(at))
              && Memory.getByte(at + 52) == 0
              && own >= 0;
      bytes += Memory.getLong(at);
      items += own;
      if (!isValid || items < 0) {
        return 0;
      }
    }
    return items == Memory.getLong(header) ? bytes : 0;
  }
}
