package dev.millrace.engine.snapshot;

import dev.millrace.engine.memory.Loan;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A buffer of unencoded entries, passed from the executor to the snapshot thread.
 *
 * <p>Each entry is a header, the key and the value. A header never spans chunks; keys and values
 * may.
 *
 * <p>For a non-string value, the header holds the RDB type instead of the value length. Such a
 * value is a sequence of parts with an end marker. A part starts with a 1-byte tag and an 8-byte
 * number, which never span chunks. For strings and raw data, the number is the count of bytes that
 * follow.
 *
 * <pre>
 *   0       4       8          16                  24            32      36     37    40
 *   +-------+-------+----------+-------------------+-------------+-------+------+-----+
 *   | data- | key   | expire   | value length,     | idle        | LFU   | kind | 0   |
 *   | base  | bytes | at ms    | or the number     | seconds     | count |      |     |
 *   +-------+-------+----------+-------------------+-------------+-------+------+-----+
 *                     -1: none                       -1: none     -1: none
 * </pre>
 *
 * <p>Owned by: the executor while filling the chunk, then the snapshot thread; the queue guarantees
 * memory visibility.
 */
final class SnapshotChunk {
  static final int HEAD_BYTES = 40;
  static final int KIND_STRING = 0;
  static final int KIND_INTEGER = 1;
  static final int KIND_PARTS = 2;

  /** The size of the header of each part of a value: a 1-byte tag and an 8-byte number. */
  static final int PART_BYTES = 9;

  static final int PART_END = 0;
  static final int PART_LENGTH = 1;
  static final int PART_STRING = 2;
  static final int PART_INTEGER = 3;
  static final int PART_EIGHT_BYTES = 4;
  static final int PART_RAW = 5;

  private static final int KEY_LENGTH = 4;
  private static final int EXPIRE_AT = 8;
  private static final int VALUE = 16;
  private static final int IDLE = 24;
  private static final int FREQUENCY = 32;
  private static final int KIND = 36;

  private final Region region = new Region(SnapshotChannel.CHUNK_BYTES);
  private int fill;
  private SnapshotLane lane = SnapshotLane.MAIN;

  /** The address of the {@link Fragment} being written in this chunk, or 0 if there is none. */
  private long fragment;

  // A string that follows the content, and is read where it lies in the dataset.
  private @Nullable Loan loan;
  private int lentBytes;

  /** The address of the content, which is {@link #fill} bytes long. */
  long address() {
    return region.address();
  }

  int fill() {
    return fill;
  }

  /** A buffer over the content. */
  ByteBuffer view() {
    return region.view().limit(fill);
  }

  int room() {
    return (int) region.bytes() - fill;
  }

  /** Ends the chunk with the first bytes of a lent block. */
  void borrow(Loan block, int bytes) {
    Memory.adopt(block.block(), bytes);
    loan = block;
    lentBytes = bytes;
  }

  /** The length of the string that follows the content; 0 if there is none. */
  int lentBytes() {
    return lentBytes;
  }

  long lentAddress() {
    return Objects.requireNonNull(loan).block();
  }

  /** How many full chunks this one counts as. */
  int weight() {
    return Math.max(1, Math.ceilDiv(fill + lentBytes, SnapshotChannel.CHUNK_BYTES));
  }

  void returnLoan() {
    if (loan != null) {
      Memory.disown(loan.block());
      loan.release();
      loan = null;
      lentBytes = 0;
    }
  }

  void clear(SnapshotLane newLane) {
    fill = 0;
    fragment = 0;
    lane = newLane;
  }

  SnapshotLane lane() {
    return lane;
  }

  /** Ends the last fragment and begins another; see {@link Fragment}. */
  void beginFragment(int value, int kind, int gap, long high, long low) {
    assert room() >= Fragment.HEADER_BYTES;
    endFragment();
    fragment = region.address() + fill;
    Fragment.create(fragment, value, kind, gap, high, low);
    fill += Fragment.HEADER_BYTES;
  }

  void endFragment() {
    if (fragment != 0) {
      Fragment.bytes(fragment, (int) (region.address() + fill - fragment));
    }
  }

  void head(
      int database,
      int keyLength,
      long expireAtMillis,
      long idleSeconds,
      int frequency,
      int kind,
      long value) {
    assert room() >= HEAD_BYTES;
    long at = region.address() + fill;
    Memory.putInt(at, database);
    Memory.putInt(at + KEY_LENGTH, keyLength);
    Memory.putLong(at + EXPIRE_AT, expireAtMillis);
    Memory.putLong(at + VALUE, value);
    Memory.putLong(at + IDLE, idleSeconds);
    Memory.putInt(at + FREQUENCY, frequency);
    Memory.putInt(at + KIND, kind);
    fill += HEAD_BYTES;
  }

  void part(int tag, long value) {
    assert room() >= PART_BYTES;
    long at = region.address() + fill;
    Memory.putByte(at, (byte) tag);
    Memory.putLong(at + 1, value);
    fill += PART_BYTES;
  }

  /** Copies as many bytes as fit, and returns their number. */
  long append(long address, long bytes) {
    int copied = (int) Math.min(bytes, room());
    if (copied > 0) {
      Memory.copy(address, region.address() + fill, copied);
      fill += copied;
    }
    return copied;
  }

  static int database(long head) {
    return Memory.getInt(head);
  }

  static int keyLength(long head) {
    return Memory.getInt(head + KEY_LENGTH);
  }

  static long expireAtMillis(long head) {
    return Memory.getLong(head + EXPIRE_AT);
  }

  static long value(long head) {
    return Memory.getLong(head + VALUE);
  }

  static long idleSeconds(long head) {
    return Memory.getLong(head + IDLE);
  }

  static int frequency(long head) {
    return Memory.getInt(head + FREQUENCY);
  }

  static int kind(long head) {
    return Memory.getInt(head + KIND);
  }

  static int partTag(long part) {
    return Memory.getByte(part);
  }

  static long partValue(long part) {
    return Memory.getLong(part + 1);
  }

  void close() {
    region.close();
  }
}
