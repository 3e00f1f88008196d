package dev.millrace.engine.snapshot;

import dev.millrace.engine.memory.Memory;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A streaming encoder for RDB strings. The canonical decimal form of a 32-bit integer (at most 11
 * characters) is integer-encoded. A string of more than 20 bytes is compressed if compression is
 * enabled and saves space. Anything else is written verbatim.
 *
 * <p>A string longer than one block (64 KiB) is collected in {@link PackedBlocks} until it ends.
 *
 * <p>Owned by: one thread.
 */
final class StringEncoder implements AutoCloseable {

  private static final int NUMBER_MAX_BYTES = 11;
  private static final int COMPRESSED_MIN_BYTES = 21;
  // Compression must save at least this many bytes to be worth the cost of decompression.
  private static final int SAVED_MIN_BYTES = 4;

  private enum Mode {
    SHORT,
    PLAIN,
    BLOCKS
  }

  private final RdbOutput out;
  private boolean compress;
  private final @Nullable LzfAttempts attempts;
  private final LzfEncoder lzf = new LzfEncoder();
  private final byte[] block = new byte[LzfEncoder.BLOCK_BYTES];
  private final PackedBlocks packed = new PackedBlocks(lzf, block);
  private final byte[] digits = new byte[20];

  private Mode mode = Mode.PLAIN;
  private long total;
  private long taken;
  private int blockFill;

  /**
   * Creates an encoder that tries to compress every string, so that equal values give equal
   * payloads.
   */
  StringEncoder(RdbOutput out, boolean compress) {
    this(out, compress, null);
  }

  StringEncoder(RdbOutput out, boolean compress, @Nullable LzfAttempts attempts) {
    this.attempts = attempts;
    this.out = out;
    this.compress = compress;
  }

  /** Whether the strings that follow are to be compressed. */
  void compress(boolean wanted) {
    compress = wanted;
  }

  /** Bounds the memory for a long string. */
  void overflowTo(PackedBlocks.Overflow overflow) {
    packed.overflowTo(overflow);
  }

  /** Drops a string that an exception has left unfinished. */
  void reset() {
    packed.clear();
    taken = total;
  }

  /** Writes a string from contiguous memory. */
  void put(long address, long bytes) throws IOException {
    begin(bytes);
    piece(address, bytes);
    end();
  }

  /** Writes a short string, such as a name or a setting, without compression. */
  void put(byte[] text) throws IOException {
    int number = text.length <= NUMBER_MAX_BYTES ? canonicalLength(text, text.length) : 0;
    if (number > 0) {
      integer(parse(text, text.length));
    } else {
      out.putLength(text.length);
      out.putBytes(text, 0, text.length);
    }
  }

  /** Writes the decimal form of {@code value}, integer-encoded if it fits in 32 bits. */
  void integer(long value) throws IOException {
    if (value == (byte) value) {
      out.putByte(RdbFormat.ENCODED_INT8);
      out.putByte((int) value);
    } else if (value == (short) value) {
      out.putByte(RdbFormat.ENCODED_INT16);
      out.putShort((int) value);
    } else if (value == (int) value) {
      out.putByte(RdbFormat.ENCODED_INT32);
      out.putInt((int) value);
    } else {
      int start = format(value);
      out.putLength(digits.length - start);
      out.putBytes(digits, start, digits.length - start);
    }
  }

  /** Starts a string of {@code bytes} bytes. Follow with {@link #piece} calls and {@link #end}. */
  void begin(long bytes) throws IOException {
    assert taken == total : "a string was begun inside another";
    total = bytes;
    taken = 0;
    blockFill = 0;
    if (bytes <= NUMBER_MAX_BYTES) {
      mode = Mode.SHORT;
    } else if (compress
        && bytes >= COMPRESSED_MIN_BYTES
        && (attempts == null || attempts.shouldTry(bytes))) {
      mode = Mode.BLOCKS;
    } else {
      mode = Mode.PLAIN;
      out.putLength(bytes);
    }
  }

  /** A piece that is the whole string must stay valid until {@link #end}. */
  void piece(long address, long bytes) throws IOException {
    assert bytes <= total - taken : "more bytes than announced";
    if (bytes == total && mode == Mode.BLOCKS && total > block.length) {
      packed.liesAt(address);
    }
    long from = address;
    long left = bytes;
    while (left > 0 && mode != Mode.PLAIN) {
      int count = (int) Math.min(left, block.length - blockFill);
      Memory.get(from, block, blockFill, count);
      blockFill += count;
      taken += count;
      from += count;
      left -= count;
      if (blockFill == block.length && total > block.length) {
        packBlock();
      }
    }
    if (left > 0) {
      out.putBytes(from, left);
      taken += left;
    }
  }

  void end() throws IOException {
    assert taken == total : "fewer bytes than announced";
    switch (mode) {
      case SHORT -> endShort();
      case BLOCKS -> endBlocks();
      case PLAIN -> {
        // All bytes have already been written.
      }
    }
  }

  private void endShort() throws IOException {
    if (canonicalLength(block, blockFill) > 0) {
      integer(parse(block, blockFill));
    } else {
      out.putLength(blockFill);
      out.putBytes(block, 0, blockFill);
    }
  }

  private void endBlocks() throws IOException {
    if (total > block.length) {
      if (blockFill > 0) {
        packBlock();
      }
      boolean saves = packed.packedBytes() <= total - SAVED_MIN_BYTES;
      if (saves) {
        compressed(packed.packedBytes());
      } else {
        out.putLength(total);
      }
      packed.writeTo(out, saves);
      packed.clear();
      return;
    }
    int bytes = lzf.pack(block, blockFill);
    if (bytes <= blockFill - SAVED_MIN_BYTES) {
      compressed(bytes);
      out.putBytes(lzf.packed(), 0, bytes);
    } else {
      out.putLength(blockFill);
      out.putBytes(block, 0, blockFill);
    }
  }

  private void compressed(long bytes) throws IOException {
    if (attempts != null) {
      attempts.succeeded(total);
    }
    out.putByte(RdbFormat.ENCODED_LZF);
    out.putLength(bytes);
    out.putLength(total);
  }

  private void packBlock() throws IOException {
    packed.add(blockFill);
    blockFill = 0;
  }

  /** Returns {@code length} if the text is a canonical 32-bit integer, otherwise 0. */
  private static int canonicalLength(byte[] text, int length) {
    if (length == 0) {
      return 0;
    }
    int first = text[0] == '-' ? 1 : 0;
    if (length == first || length - first > 10) {
      return 0;
    }
    if (text[first] == '0' && length > 1) {
      return 0;
    }
    for (int i = first; i < length; i++) {
      if (text[i] < '0' || text[i] > '9') {
        return 0;
      }
    }
    long value = parse(text, length);
    return value == (int) value ? length : 0;
  }

  private static long parse(byte[] text, int length) {
    boolean negative = text[0] == '-';
    long value = 0;
    for (int i = negative ? 1 : 0; i < length; i++) {
      value = value * 10 + (text[i] - '0');
    }
    return negative ? -value : value;
  }

  /** Prints a number at the end of {@link #digits}; returns where it starts. */
  private int format(long value) {
    int at = digits.length;
    long rest = value;
    do {
      digits[--at] = (byte) ('0' + Math.abs(rest % 10));
      rest /= 10;
    } while (rest != 0);
    if (value < 0) {
      digits[--at] = '-';
    }
    return at;
  }

  @Override
  public void close() {
    packed.close();
  }
}
