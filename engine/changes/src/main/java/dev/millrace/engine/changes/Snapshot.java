package dev.millrace.engine.changes;

import dev.millrace.engine.following.stream.StreamDecoder;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.Request;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.BitSet;
import java.util.random.RandomGenerator;

/**
 * The dataset at one offset, as a temporary file of commands written by {@link SnapshotWriter}.
 *
 * <p>Each command is one change stream entry. Its sequence number consists of a random snapshot ID
 * and the command's file position. The snapshot ID stops a consumer from starting in one snapshot
 * and resuming in another. That would be unsafe, because even two snapshots of the same RDB may
 * order their elements differently.
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class Snapshot implements AutoCloseable {
  /**
   * The size of the header before each command in the file. The header holds its own file position,
   * the command's length, and the database number.
   */
  static final int HEADER_BYTES = 2 * Long.BYTES + Integer.BYTES;

  private static final int POSITION_BITS = 42;
  private static final long IDENTITIES = 1 << 20;
  private static final int CHUNK_BYTES = 64 << 10;

  /** Receives an entry. */
  @FunctionalInterface
  interface Target {
    void entry(long sequence, int database, Request request);
  }

  private final long offset;
  private final FileChannel file;
  private final long bytes;
  private final BitSet copies;
  private final long first;
  private final StreamDecoder decoder;
  private final ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
  private final ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);

  Snapshot(
      long offset, FileChannel file, BitSet copies, CommandLookup commands, RandomGenerator random)
      throws IOException {
    first = random.nextLong(1, IDENTITIES) << POSITION_BITS;
    this.copies = copies;
    this.offset = offset;
    this.file = file;
    bytes = file.size();
    decoder = new StreamDecoder(commands);
  }

  /** Whether a sequence number is in the range reserved for snapshot entries. */
  static boolean isSequence(long sequence) {
    long identity = sequence >>> POSITION_BITS;
    return identity >= 1 && identity < IDENTITIES;
  }

  /** The offset of the first change that the snapshot does not include. */
  long offset() {
    return offset;
  }

  /**
   * Whether the entry's key belongs to another shard, and is only a copy made by a slot migration.
   */
  boolean isCopy(Request entry) {
    int key = copies.isEmpty() ? 0 : ChangeFields.keyOf(entry);
    return key > 0 && copies.get(SlotHashing.slot(entry.address(key), entry.length(key)));
  }

  /** The size of the snapshot file. */
  long bytes() {
    return bytes;
  }

  /** The sequence number of the first entry; {@link #end} if the dataset is empty. */
  long first() {
    return first;
  }

  /** The sequence number that follows the last entry. */
  long end() {
    return first + bytes;
  }

  /** Whether an entry has this sequence number. */
  boolean contains(long sequence) throws IOException {
    if (sequence < first || sequence > end() - HEADER_BYTES) {
      return false;
    }
    fill(header.clear(), sequence - first);
    return header.getLong(0) == sequence - first;
  }

  /** Returns the next entry's sequence number. {@code sequence} must identify an existing entry. */
  long after(long sequence) throws IOException {
    fill(header.clear(), sequence - first);
    return sequence + HEADER_BYTES + header.getLong(Long.BYTES);
  }

  /**
   * Reads the entry with this sequence number, which must exist. Returns the next entry's sequence
   * number.
   */
  long read(long sequence, Target target) throws IOException {
    long next = after(sequence);
    int database = header.getInt(2 * Long.BYTES);
    decoder.restart();
    for (long at = sequence + HEADER_BYTES; at < next; at += chunk.limit()) {
      fill(chunk.clear().limit((int) Math.min(CHUNK_BYTES, next - at)), at - first);
      decoder.decode(
          chunk.array(), 0, chunk.limit(), request -> target.entry(sequence, database, request));
    }
    return next;
  }

  private void fill(ByteBuffer buffer, long position) throws IOException {
    while (buffer.hasRemaining()) {
      if (file.read(buffer, position + buffer.position()) < 0) {
        throw new IOException("unexpected end of the snapshot file");
      }
    }
  }

  @Override
  public void close() throws IOException {
    decoder.close();
    file.close();
  }
}
