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
 * <p>With an {@link Overflow}, only the first {@value #MEMORY_BYTES_MAX} bytes stay in memory.
 *
 * <p>Owned by: one thread.
 */
final class PackedBlocks implements AutoCloseable {
  static final int MEMORY_BYTES_MAX = 16 << 20;

  private static final int HEADER_BYTES = 2 * Short.BYTES;

  /**
   * Each failure in a row leaves one more block untried, up to this many. Then every seventh is
   * tried: a prime, so that it is not always the same field of a value with a fixed layout.
   */
  private static final int SKIPPED_MAX = 6;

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
  private int failures;
  private int toSkip;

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

  /** Adds the next block of the string. */
  void add(int length) throws IOException {
    if (toSkip > 0) {
      toSkip--;
    } else {
      int bytes = lzf.pack(block, length);
      if (bytes < length - length / 16) {
        failures = 0;
        packedBytes += bytes;
        store(lzf.packed(), bytes, length);
        return;
      }
      toSkip = Math.min(failures++, SKIPPED_MAX);
    }
    packedBytes += LzfEncoder.literalBytes(length);
    store(block, length, length);
  }

  private void store(byte[] data, int bytes, int plainBytes) throws IOException {
    long at = reserve(HEADER_BYTES + bytes);
    Memory.putShort(at, (short) bytes);
    Memory.putShort(at + Short.BYTES, (short) plainBytes);
    Memory.put(at + HEADER_BYTES, data, 0, bytes);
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
      long data = at + HEADER_BYTES;
      if (compressed == (stored < plain)) {
        out.putBytes(data, stored);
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
      at = data + stored;
      kept = Staging.discard(kept, at);
    }
  }

  /** Prepares for the next string. */
  void clear() {
    first.clear();
    pages.clear();
    if (page != null) {
      page.close();
      page = null;
    }
    pageFill = 0;
    packedBytes = 0;
    failures = 0;
    toSkip = 0;
  }

  @Override
  public void close() {
    clear();
    first.close();
    expanded.close();
    pages.close();
  }
}
