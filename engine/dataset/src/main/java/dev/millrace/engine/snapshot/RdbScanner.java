package dev.millrace.engine.snapshot;

import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;

/**
 * Finds the keys and compressed strings in consecutive RDB chunks, and stores their hashes and
 * decompressed bytes in each chunk's {@link RdbHints}.
 *
 * <p>This is only an optimization, and reports no errors. {@link RdbReader} parses the same bytes
 * afterwards and computes anything missing. The scanner may therefore skip strings, and stops
 * permanently at input it cannot parse, without affecting results or error messages.
 *
 * <p>Owned by: the read-ahead thread.
 */
final class RdbScanner implements AutoCloseable {
  /** The maximum size of a string header: the LZF marker and two 64-bit lengths. */
  private static final int FIELD_HEAD_BYTES = 19;

  private static final int STRING_BYTES_MAX = RdbChunk.CARRY_OVER_BYTES - FIELD_HEAD_BYTES;
  private static final byte[] BETWEEN_ENTRIES = {0};
  private static final byte[] STOPPED = {RdbLayouts.UNKNOWN};

  private final KeyHashing hashing;

  /** The unscanned end of the previous chunk, which holds the start of an incomplete field. */
  private final Region rest = new Region(RdbChunk.CARRY_OVER_BYTES);

  private long restBytes;

  private byte[][] layouts = RdbLayouts.of(false);
  private byte[] layout = BETWEEN_ENTRIES;
  private int field;

  // A stack of the nested "(...)" loops being scanned; see RdbLayouts. For each loop, it holds the
  // number of iterations left, and the index in the layout where the loop body starts.
  private final long[] repetitions = new long[RdbLayouts.DEPTH_MAX];
  private final int[] repeatedFrom = new int[RdbLayouts.DEPTH_MAX];
  private int depth;

  private boolean keyExpires;
  private boolean atModuleString;

  /** How many bytes at the start of the next chunk belong to a field that is skipped. */
  private long skipBytes = RdbFormat.HEADER_BYTES;

  private long bytesScanned;

  // The scan position and end address in the current chunk. Adding toOffset converts an address to
  // an RDB offset.
  private long at;
  private long end;
  private long toOffset;

  RdbScanner(KeyHashing hashing) {
    this.hashing = hashing;
  }

  /** Scans the next chunk, which is not empty. */
  void scan(RdbChunk chunk) {
    chunk.hints.clear();
    if (bytesScanned == 0) {
      layouts = RdbLayouts.of(Memory.getByte(chunk.address()) != RdbFormat.MAGIC.charAt(0));
    }
    Memory.copy(rest.address(), chunk.address() - restBytes, restBytes);
    at = chunk.address() - restBytes + skipBytes;
    end = chunk.address() + chunk.bytes;
    toOffset = bytesScanned - chunk.address();
    bytesScanned += chunk.bytes;
    boolean advanced = true;
    while (advanced && end - at >= FIELD_HEAD_BYTES) {
      advanced = nextField(chunk.hints);
    }
    skipBytes = Math.max(0, at - end);
    restBytes = hasStopped() ? 0 : Math.max(0, end - at);
    Memory.copy(end - restBytes, rest.address(), restBytes);
  }

  private boolean hasStopped() {
    return layout[field] == RdbLayouts.UNKNOWN;
  }

  /** Scans one field; returns false if it needs the next chunk or the scanner has stopped. */
  private boolean nextField(RdbHints hints) {
    int kind = layout[field];
    if (kind == 'k' || kind == 's' || atModuleString) {
      return string(kind == 'k', hints);
    }
    switch (kind) {
      case 0 -> beginEntry();
      case '(' -> beginRepetition();
      case ')' -> endRepetition();
      case 'm' -> moduleField();
      case 'n' -> {
        field++;
        number();
      }
      case RdbLayouts.UNKNOWN -> {
        return false;
      }
      default -> {
        field++;
        at += kind - '0';
      }
    }
    return true;
  }

  private void beginEntry() {
    int opcode = Memory.getByte(at++) & 0xff;
    keyExpires |= opcode == RdbFormat.OPCODE_EXPIRY_MILLIS;
    layout = layouts[opcode];
    field = 0;
  }

  private void beginRepetition() {
    long count = number();
    if (hasStopped()) {
      return;
    }
    field++;
    if (count > 0) {
      repetitions[depth] = count;
      repeatedFrom[depth] = field;
      depth++;
      return;
    }
    for (int open = 1; open > 0; field++) {
      open += layout[field] == '(' ? 1 : layout[field] == ')' ? -1 : 0;
    }
  }

  private void endRepetition() {
    repetitions[depth - 1]--;
    if (repetitions[depth - 1] > 0) {
      field = repeatedFrom[depth - 1];
    } else {
      depth--;
      field++;
    }
  }

  private void moduleField() {
    switch (Memory.getByte(at++)) {
      case RdbFormat.MODULE_EOF -> field++;
      case RdbFormat.MODULE_SIGNED, RdbFormat.MODULE_UNSIGNED -> number();
      case RdbFormat.MODULE_FLOAT -> at += Float.BYTES;
      case RdbFormat.MODULE_DOUBLE -> at += Double.BYTES;
      case RdbFormat.MODULE_STRING -> atModuleString = true;
      default -> stop();
    }
  }

  private boolean string(boolean isKey, RdbHints hints) {
    long start = at;
    int first = Memory.getByte(at) & 0xff;
    if (first >= RdbFormat.ENCODED_INT8 && first <= RdbFormat.ENCODED_INT32) {
      at += 1 + (1 << (first - RdbFormat.ENCODED_INT8));
      return endString(isKey);
    }
    boolean compressed = first == RdbFormat.ENCODED_LZF;
    at += compressed ? 1 : 0;
    long bytes = number();
    long plainBytes = compressed ? number() : bytes;
    if (hasStopped() || bytes < 0 || bytes > RdbInput.STRING_MAX_BYTES) {
      stop();
      return false;
    }
    if (bytes <= end - at) {
      long plain = compressed ? hints.expand(start + toOffset, at, bytes, plainBytes) : at;
      if (isKey && plain != 0) {
        hints.addKey(at + bytes + toOffset, hashing.hash(plain, plainBytes), keyExpires);
      }
    } else if ((compressed || isKey) && bytes <= STRING_BYTES_MAX) {
      at = start;
      return false;
    }
    at += bytes;
    return endString(isKey);
  }

  private boolean endString(boolean isKey) {
    keyExpires &= !isKey;
    field += atModuleString ? 0 : 1;
    atModuleString = false;
    return true;
  }

  /** Reads a length, and stops the scanner if the encoding is invalid. */
  private long number() {
    int first = Memory.getByte(at++) & 0xff;
    if (first < RdbFormat.LENGTH_14_BITS) {
      return first;
    }
    if (first < RdbFormat.LENGTH_32_BITS) {
      return (first & 0x3fL) << 8 | (Memory.getByte(at++) & 0xff);
    }
    long wide = Long.reverseBytes(Memory.getLong(at));
    if (first == RdbFormat.LENGTH_32_BITS) {
      at += Integer.BYTES;
      return wide >>> Integer.SIZE;
    }
    at += Long.BYTES;
    if (first != RdbFormat.LENGTH_64_BITS) {
      stop();
    }
    return wide;
  }

  private void stop() {
    layout = STOPPED;
    field = 0;
    atModuleString = false;
  }

  @Override
  public void close() {
    rest.close();
  }
}
