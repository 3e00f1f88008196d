package dev.millrace.engine.command;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.protocol.Request;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;

/**
 * Marker keys for slot migration. During a migration, a master can hold copies of keys that another
 * shard owns. A marker is a special key that records which slots hold such copies. For slots 100 to
 * 200, the marker's name hashes to slot 100 and its value is 200.
 *
 * <p>Three commands change markers:
 *
 * <ul>
 *   <li>MSET creates markers.
 *   <li>DEL removes a marker because this shard now owns the slots.
 *   <li>UNLINK removes a marker because this shard has deleted the copies.
 * </ul>
 *
 * <p>Backups and AOFs contain these commands, so their meaning must not change.
 *
 * <p>Thread-safe.
 */
public final class CopyMarks {
  /** The prefix of every key that marks a slot range as copied during slot migration. */
  public static final String PREFIX = "millrace:copied-up-to:{";

  /**
   * The key length of a slot migration marker: {@link #PREFIX}, a two-byte hash tag and a closing
   * brace.
   */
  public static final int NAME_BYTES = PREFIX.length() + 3;

  private static final byte[] PREFIX_BYTES = PREFIX.getBytes(StandardCharsets.US_ASCII);
  private static final int TAG = PREFIX.length();

  /** The polynomial of the CRC16 that maps keys to slots. */
  private static final int POLYNOMIAL = 0x11021;

  private CopyMarks() {}

  /** Returns the key name for a slot migration marker. The name hashes to the given slot. */
  public static byte[] name(int slot) {
    byte[] name = (PREFIX + "  }").getBytes(StandardCharsets.US_ASCII);
    // Find a two-byte hash tag that maps to the slot. The slot is the tag's CRC16 modulo 16384, so
    // four checksums fit, and each gives one tag. Skip a tag that contains a closing brace, because
    // the brace would end the tag early.
    for (int checksum = slot; ; checksum += SlotHashing.SLOTS) {
      int pair = withChecksum(checksum);
      name[TAG] = (byte) (pair >>> Byte.SIZE);
      name[TAG + 1] = (byte) pair;
      if (name[TAG] != '}' && name[TAG + 1] != '}') {
        return name;
      }
    }
  }

  /** Inverts CRC16: returns the two-byte input that produces the given checksum. */
  private static int withChecksum(int checksum) {
    int pair = checksum;
    for (int step = 0; step < Short.SIZE; step++) {
      pair = ((pair & 1) == 0 ? pair : pair ^ POLYNOMIAL) >>> 1;
    }
    return pair;
  }

  /** Whether a key is a slot migration marker, judging by its length and {@link #PREFIX}. */
  public static boolean isMarker(long address, int length) {
    return length == NAME_BYTES && Memory.equalAscii(address, TAG, PREFIX_BYTES);
  }

  /**
   * Whether a command sets or deletes slot migration markers. The keys of such a command may belong
   * to different slots.
   */
  public static boolean areChangedBy(Request request) {
    return request.argc() > 1 && isMarker(request.address(1), request.length(1));
  }

  /**
   * Returns the slots that a slot migration marker covers. For example, if the marker's name hashes
   * to slot 100 and its value is 200, it covers slots 100 to 200.
   */
  public static BitSet slots(long nameAddress, long value) {
    int first = SlotHashing.slot(nameAddress, NAME_BYTES);
    BitSet slots = new BitSet();
    slots.set(first, Math.clamp(value, first, SlotHashing.SLOTS - 1) + 1);
    return slots;
  }
}
