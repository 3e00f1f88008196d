package dev.millrace.engine.snapshot;

import dev.millrace.aof.zstd.Envelope;
import dev.millrace.aof.zstd.EnvelopeReader;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.MemoryWatch;
import dev.millrace.engine.memory.Region;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Decodes RDB numbers, lengths and strings, either from a buffered channel or from memory.
 *
 * <p>Lengths declared in the input are not trusted for allocation: memory grows only as bytes
 * arrive. An LZF string may take at most {@value LzfDecoder#EXPANSION_MAX} times its compressed
 * size.
 *
 * <p>Owned by: one thread.
 */
final class RdbInput implements AutoCloseable {
  /** The maximum string length; anything longer is treated as corruption. */
  static final long STRING_MAX_BYTES = Integer.MAX_VALUE;

  private final @Nullable EnvelopeReader source;
  private final @Nullable Region region;
  private final @Nullable ByteBuffer view;
  private final @Nullable RdbReadAhead ahead;
  private final boolean checksum;
  private final GrowingBuffer packed = GrowingBuffer.staged(64 << 10);

  /** The current chunk from the read-ahead thread. */
  private @Nullable RdbChunk chunk;

  private long base;
  private long position;
  private long limit;
  private long baseOffset;
  private long summedTo;
  private long crc = Crc64.EMPTY;

  private long integer;
  private long savedBytes;
  private long expandedBytesMax = Long.MAX_VALUE;
  private boolean hasExceededLimit;
  private long stringAddress;
  private long stringLength;

  /** Reads an RDB from a blocking channel. The RDB may be compressed with zstd. */
  RdbInput(ReadableByteChannel source, int bufferBytes, boolean checksum) {
    this.source = new EnvelopeReader(source, Envelope.RDB);
    this.region = new Region(bufferBytes);
    this.view = region.view();
    this.ahead = null;
    this.checksum = checksum;
    this.base = region.address();
  }

  /** Reads chunks from a read-ahead thread. */
  RdbInput(RdbReadAhead ahead, boolean checksum) {
    this.source = null;
    this.region = null;
    this.view = null;
    this.ahead = ahead;
    this.checksum = checksum;
  }

  /** Reads from a memory range set by {@link #wrap}. */
  RdbInput() {
    this.source = null;
    this.region = null;
    this.view = null;
    this.ahead = null;
    this.checksum = false;
  }

  /** Starts reading a memory range, which must not change while it is being read. */
  void wrap(long address, long bytes) {
    base = address;
    position = 0;
    limit = bytes;
  }

  /** Bytes consumed since the start. */
  long offset() {
    return baseOffset + position;
  }

  /** Bytes taken from the source and not consumed. */
  long buffered() {
    return limit - position;
  }

  /** Where {@link #buffered} bytes begin. */
  long bufferedAddress() {
    return base + position;
  }

  /** The checksum of all bytes consumed. */
  long crc() {
    if (chunk != null) {
      return crcIn(chunk);
    }
    if (checksum && summedTo < position) {
      long bytes = position - summedTo;
      crc = Crc64.update(crc, base + summedTo, bytes);
    }
    summedTo = position;
    return crc;
  }

  private long crcIn(RdbChunk part) {
    long consumed = base + position - part.address();
    if (consumed <= 0) {
      // The last consumed byte is in the previous chunk, which has already been released. The
      // checksum test at the end of an RDB never gets here, because it has just consumed the EOF
      // opcode from the current chunk.
      throw new IllegalStateException("the checksum of bytes that were given back");
    }
    return checksum ? Crc64.update(part.crcBefore, part.address(), consumed) : part.crcBefore;
  }

  int readByte(String what) throws IOException {
    need(1, what);
    return Memory.getByte(base + position++) & 0xff;
  }

  /**
   * Consumes the expected bytes if they come next in the input. Reads no further than the first
   * mismatch.
   */
  boolean skipIfNext(byte[] expected, String what) throws IOException {
    for (int i = 0; i < expected.length; i++) {
      need(i + 1L, what);
      if (Memory.getByte(base + position + i) != expected[i]) {
        return false;
      }
    }
    position += expected.length;
    return true;
  }

  int readInt(String what) throws IOException {
    need(Integer.BYTES, what);
    int value = Memory.getInt(base + position);
    position += Integer.BYTES;
    return value;
  }

  long readLong(String what) throws IOException {
    need(Long.BYTES, what);
    long value = Memory.getLong(base + position);
    position += Long.BYTES;
    return value;
  }

  void skip(int bytes, String what) throws IOException {
    need(bytes, what);
    position += bytes;
  }

  /** Reads a length-encoded non-negative number. */
  long readLength(String what) throws IOException {
    long at = offset();
    return length(readByte(what), at, what);
  }

  /** Reads a length-encoded number that may use all 64 bits, such as half of a stream ID. */
  long readNumber(String what) throws IOException {
    long at = offset();
    int first = readByte(what);
    return first == RdbFormat.LENGTH_64_BITS
        ? Long.reverseBytes(readLong(what))
        : length(first, at, what);
  }

  /** Skips a length-encoded number of up to 64 bits, as in module data. */
  void skipLength(String what) throws IOException {
    readNumber(what);
  }

  private long length(int first, long at, String what) throws IOException {
    if (first < RdbFormat.LENGTH_14_BITS) {
      return first;
    }
    if (first < RdbFormat.LENGTH_32_BITS) {
      return (first & 0x3fL) << 8 | readByte(what);
    }
    if (first == RdbFormat.LENGTH_32_BITS) {
      return Integer.toUnsignedLong(Integer.reverseBytes(readInt(what)));
    }
    if (first == RdbFormat.LENGTH_64_BITS) {
      long length = Long.reverseBytes(readLong(what));
      if (length < 0) {
        throw new RdbFormatException("length exceeds 63 bits in " + what, at);
      }
      return length;
    }
    throw new RdbFormatException("invalid length byte 0x%02x in %s".formatted(first, what), at);
  }

  /**
   * Reads a string, and returns whether it is integer-encoded. If so, {@link #integer} returns the
   * value. Otherwise {@link #stringAddress} points into {@code holder} or the input buffer, and is
   * valid until the next read.
   */
  boolean readString(GrowingBuffer holder, String what) throws IOException {
    long at = offset();
    int first = readByte(what);
    switch (first) {
      case RdbFormat.ENCODED_INT8 -> integer = (byte) readByte(what);
      case RdbFormat.ENCODED_INT16 -> {
        need(Short.BYTES, what);
        integer = Memory.getShort(base + position);
        position += Short.BYTES;
      }
      case RdbFormat.ENCODED_INT32 -> integer = readInt(what);
      case RdbFormat.ENCODED_LZF -> {
        readCompressed(holder, at, what);
        return false;
      }
      default -> {
        readPlain(holder, checkedLength(length(first, at, what), at, what), what);
        return false;
      }
    }
    return true;
  }

  /**
   * Reads a string of any encoding into {@code holder} as text. The text stays valid across further
   * reads.
   */
  void readText(GrowingBuffer holder, String what) throws IOException {
    if (readString(holder, what)) {
      holder.clear();
      String text = Long.toString(integer);
      holder.append(text.getBytes(StandardCharsets.US_ASCII), 0, text.length());
    } else if (stringAddress != holder.address() || holder.size() != stringLength) {
      holder.clear();
      holder.append(stringAddress, stringLength);
    }
    stringAddress = holder.address();
    stringLength = holder.size();
  }

  /** Skips a string without decoding it. */
  void skipString(String what) throws IOException {
    long at = offset();
    int first = readByte(what);
    long left =
        switch (first) {
          case RdbFormat.ENCODED_INT8 -> 1;
          case RdbFormat.ENCODED_INT16 -> 2;
          case RdbFormat.ENCODED_INT32 -> 4;
          case RdbFormat.ENCODED_LZF -> {
            long bytes = readLength(what);
            savedBytes += readLength(what) - bytes;
            yield bytes;
          }
          default -> length(first, at, what);
        };
    while (left > 0) {
      need(1, what);
      long piece = Math.min(left, buffered());
      position += piece;
      left -= piece;
    }
  }

  /** Passes the hashes of upcoming keys to the visitor, if known. Call after reading a key. */
  void prefetchKeys(int database, RdbVisitor visitor) {
    if (chunk != null) {
      chunk.hints.prefetchKeys(offset(), database, visitor);
    }
  }

  /** Like {@link #offset}, but counts each compressed string at its uncompressed size. */
  long plainOffset() {
    return offset() + savedBytes;
  }

  long integer() {
    return integer;
  }

  long stringAddress() {
    return stringAddress;
  }

  long stringLength() {
    return stringLength;
  }

  private void readPlain(GrowingBuffer holder, long bytes, String what) throws IOException {
    if (bytes <= inPlaceMax()) {
      need(bytes, what);
      stringAddress = base + position;
      position += bytes;
    } else {
      fill(holder, bytes, what);
      stringAddress = holder.address();
    }
    stringLength = bytes;
  }

  private long inPlaceMax() {
    if (ahead != null) {
      return RdbChunk.CARRY_OVER_BYTES;
    }
    return region == null ? Long.MAX_VALUE : region.bytes() / 2;
  }

  /** Makes the reading of a compressed string fail if it expands to more than this. */
  void limitExpansion(long bytesMax) {
    expandedBytesMax = bytesMax;
    hasExceededLimit = false;
  }

  /** Whether a read has failed because of {@link #limitExpansion}. */
  boolean hasExceededLimit() {
    return hasExceededLimit;
  }

  private void readCompressed(GrowingBuffer holder, long at, String what) throws IOException {
    long bytes = checkedLength(readLength(what), at, what);
    long plain = checkedLength(readLength(what), at, what);
    if (plain == 0 || plain > bytes * LzfDecoder.EXPANSION_MAX) {
      throw new RdbFormatException(
          "%d compressed bytes cannot expand to %d, in %s".formatted(bytes, plain, what), at);
    }
    if (plain > expandedBytesMax) {
      hasExceededLimit = true;
      throw new RdbFormatException(what + " expands beyond the limit", at);
    }
    savedBytes += plain - bytes;
    readPlain(packed, bytes, what);
    long expanded = chunk == null ? 0 : chunk.hints.takeExpanded(at);
    if (expanded == 0) {
      holder.clear();
      // The decoder frees the compressed bytes as it goes.
      MemoryWatch.require(Math.max(0, plain - packed.size()));
      expanded = holder.extend(plain);
      if (!LzfDecoder.expand(stringAddress, bytes, expanded, plain)) {
        throw new RdbFormatException("corrupt compressed data in " + what, at);
      }
    }
    if (stringAddress == packed.address()) {
      packed.clear();
    }
    stringAddress = expanded;
    stringLength = plain;
  }

  private void fill(GrowingBuffer holder, long bytes, String what) throws IOException {
    holder.clear();
    long left = bytes;
    while (left > 0) {
      need(1, what);
      long piece = Math.min(left, buffered());
      holder.append(base + position, piece);
      position += piece;
      left -= piece;
    }
  }

  private static long checkedLength(long length, long at, String what) throws RdbFormatException {
    if (length > STRING_MAX_BYTES) {
      throw new RdbFormatException("%s of %d bytes is too long".formatted(what, length), at);
    }
    return length;
  }

  /** Ensures that at least {@code bytes} unread bytes are buffered. */
  private void need(long bytes, String what) throws IOException {
    if (limit - position < bytes) {
      refill(bytes, what);
    }
  }

  private void refill(long bytes, String what) throws IOException {
    while (limit - position < bytes) {
      if (ahead != null) {
        nextChunk(ahead, what);
        continue;
      }
      if (source == null || view == null) {
        throw new RdbFormatException("unexpected end of data in " + what, baseOffset + limit);
      }
      if (position > 0) {
        crc();
        Memory.copy(base + position, base, limit - position);
        baseOffset += position;
        limit -= position;
        position = 0;
        summedTo = 0;
      }
      view.clear().position((int) limit);
      int read = source.read(view);
      if (read < 0) {
        throw new RdbFormatException("unexpected end of data in " + what, baseOffset + limit);
      }
      if (read == 0) {
        throw new IOException("the source of an RDB stream must be a blocking one");
      }
      limit += read;
    }
  }

  /**
   * Switches to the next chunk. The unread bytes of the current chunk are copied in front of the
   * new data.
   */
  private void nextChunk(RdbReadAhead from, String what) throws IOException {
    RdbChunk next = from.next();
    if (next == null) {
      throw new RdbFormatException("unexpected end of data in " + what, baseOffset + limit);
    }
    long left = limit - position;
    if (chunk != null) {
      Memory.copy(base + position, next.address() - left, left);
      from.recycle(chunk);
    }
    chunk = next;
    base = next.address() - left;
    baseOffset += position;
    position = 0;
    limit = left + next.bytes;
  }

  @Override
  public void close() {
    if (source != null) {
      source.close();
    }
    packed.close();
    if (region != null) {
      region.close();
    }
  }
}
