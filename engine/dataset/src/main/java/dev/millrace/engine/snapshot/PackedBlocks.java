package dev.millrace.engine.snapshot;

import dev.millrace.backlog.Check;
import dev.millrace.engine.memory.Longs;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.Staging;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Collects a string of several blocks until it ends, because its compressed length precedes its
 * data. A block that does not compress is kept verbatim. The string can then be written in either
 * form, so the whole string decides which is shorter.
 *
 * <pre>
 * block = stored length (2 bytes)  plain length (2 bytes)  data; verbatim if the lengths are equal
 * </pre>
 *
 * <p>A stored length of 0 means that the block is read {@linkplain #liesAt where the string lies}.
 *
 * <p>With an {@link Overflow}, only the first {@value #MEMORY_BYTES_MAX} bytes stay in memory, and
 * that memory is reused for the next string. Without one, it is freed as the string is written.
 *
 * <p>Owned by: one thread.
 */
final class PackedBlocks implements AutoCloseable {
  static final int MEMORY_BYTES_MAX = 16 << 20;

  private static final int HEADER_BYTES = 2 * Short.BYTES;

  /** Keeps pages of up to {@link SnapshotChannel#CHUNK_BYTES} outside of memory. */
  interface Overflow {
    /** Returns the handle for {@link #take}. */
    long put(ByteBuffer page) throws IOException;

    /** Reads a page back, once, and sets the buffer's limit to its length. */
    void take(long handle, ByteBuffer into) throws IOException;
  }

  private final LzfEncoder lzf;
  private final byte[] block;
  private final GrowingBuffer first = new GrowingBuffer(64 << 10);
  private final GrowingBuffer expanded = new GrowingBuffer(LzfEncoder.BLOCK_BYTES);
  private final Longs pages = new Longs();
  private @Nullable Overflow overflow;
  private @Nullable Region page;
  private int pageFill;
  private long packedBytes;

  /** The string's address, or 0; and how much of it {@link #writeTo} has passed. */
  private long source;

  private long writtenBytes;

  /**
   * Creates an empty collection.
   *
   * @param block where {@link #add} finds each block; {@link #writeTo} overwrites it
   */
  PackedBlocks(LzfEncoder lzf, byte[] block) {
    this.lzf = lzf;
    this.block = block;
  }

  void overflowTo(Overflow value) {
    overflow = value;
  }

  /** The length of the string's compressed form. */
  long packedBytes() {
    return packedBytes;
  }

  /**
   * Declares that the whole string stays at this address until {@link #clear}, so that its verbatim
   * blocks need no copy. Call before the first block.
   */
  void liesAt(long address) {
    source = address;
  }

  /** Adds the next block of the string. */
  void add(int length) throws IOException {
    int bytes = lzf.pack(block, length);
    if (bytes < length - length / 16) {
      packedBytes += bytes;
      store(lzf.packed(), bytes, length);
    } else {
      packedBytes += LzfEncoder.literalBytes(length);
      store(block, source == 0 ? length : 0, length);
    }
  }

  private void store(byte[] data, int bytes, int plainBytes) throws IOException {
    long at = reserve(HEADER_BYTES + bytes);
    Memory.putShort(at, (short) bytes);
    Memory.putShort(at + Short.BYTES, (short) plainBytes);
    if (bytes > 0) {
      Memory.put(at + HEADER_BYTES, data, 0, bytes);
    }
  }

  private long reserve(int bytes) throws IOException {
    if (overflow == null || (page == null && first.size() + bytes <= MEMORY_BYTES_MAX)) {
      return first.extend(bytes);
    }
    if (page == null) {
      page = new Region(SnapshotChannel.CHUNK_BYTES);
    } else if (pageFill + bytes > page.bytes()) {
      putPage(overflow, page);
    }
    pageFill += bytes;
    return page.address() + pageFill - bytes;
  }

  private void putPage(Overflow to, Region full) throws IOException {
    pages.add(to.put(full.view().limit(pageFill)));
    pageFill = 0;
  }

  /** Writes the string's data, compressed or plain. Follow with {@link #clear}. */
  void writeTo(RdbOutput out, boolean compressed) throws IOException {
    write(first.address(), first.size(), out, compressed);
    if (overflow != null && page != null) {
      putPage(overflow, page);
      ByteBuffer view = page.view();
      for (long i = 0; i < pages.size(); i++) {
        overflow.take(pages.get(i), view);
        write(page.address(), view.limit(), out, compressed);
      }
    }
  }

  private void write(long address, long bytes, RdbOutput out, boolean compressed)
      throws IOException {
    long kept = address;
    for (long at = address; at < address + bytes; ) {
      int stored = Short.toUnsignedInt(Memory.getShort(at));
      int plain = Short.toUnsignedInt(Memory.getShort(at + Short.BYTES));
      long data = stored == 0 ? source + writtenBytes : at + HEADER_BYTES;
      int dataBytes = stored == 0 ? plain : stored;
      if (compressed == (dataBytes < plain)) {
        out.putBytes(data, dataBytes);
      } else if (compressed) {
        Memory.get(data, block, 0, plain);
        out.putBytes(lzf.packed(), 0, lzf.packAsLiterals(block, plain));
      } else {
        expanded.clear();
        Check.that(
            LzfDecoder.expand(data, stored, expanded.extend(plain), plain),
            "a block that was just compressed is corrupt");
        out.putBytes(expanded.address(), plain);
      }
      at += HEADER_BYTES + stored;
      writtenBytes += plain;
      if (overflow == null) {
        kept = Staging.discard(kept, at);
      }
    }
  }

  /** Prepares for the next string. */
  void clear() {
    if (overflow == null) {
      first.clear();
    } else {
      first.rewind();
    }
    pages.clear();
    if (page != null) {
      page.close();
      page = null;
    }
    pageFill = 0;
    packedBytes = 0;
    source = 0;
    writtenBytes = 0;
  }

  @Override
  public void close() {
    clear();
    first.close();
    expanded.close();
    pages.close();
  }
}
