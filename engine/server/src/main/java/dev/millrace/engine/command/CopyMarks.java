package dev.millrace.engine.command;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.protocol.Request;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;

/**
 * Marker keys for slot migration. During a migration, a master can hold copies of keys that another
 * shard owns. A marker key records the slot range of those copies. Its name hashes to the first
 * slot of the range, and its value is the last slot.
 *
 * <p>MSET creates markers. The command that removes a marker tells what became of the copies. DEL
 * means that this shard now owns the slots. UNLINK means that this shard has deleted the copies.
 * Backups and AOFs contain these commands, so their meaning must not change.
 *
 * <p>Thread-safe.
 */
public final class CopyMarks {
  /** The name prefix of every marker key. */
  public static final String PREFIX = "millrace:copied-up-to:{";

  /** The length of a marker key's name: the prefix, a two-byte hash tag and a closing brace. */
  public static final int NAME_BYTES = PREFIX.length() + 3;

  private static final byte[] PREFIX_BYTES = PREFIX.getBytes(StandardCharsets.US_ASCII);
  private static final int TAG = PREFIX.length();

  /** The polynomial of the CRC16 that maps keys to slots. */
  private static final int POLYNOMIAL = 0x11021;

  private CopyMarks() {}

  /** Returns the name of the marker key that hashes to this slot. */
  public static byte[] name(int slot) {
    byte[] name = (PREFIX + "  }").getBytes(StandardCharsets.US_ASCII);
    // Find a two-byte hash tag for the slot. Four CRC16 values map to each slot, so there are four
    // candidates. Skip any that contains a closing brace, which would end the tag.
    for (int checksum = slot; ; checksum += SlotHashing.SLOTS) {
      int pair = withChecksum(checksum);
      name[TAG] = (byte) (pair >>> Byte.SIZE);
      name[TAG + 1] = (byte) pair;
      if (name[TAG] != '}' && name[TAG + 1] != '}') {
        return name;
      }
    }
  }

  /** The two bytes that have this checksum, found by running the CRC backwards. */
  private static int withChecksum(int checksum) {
    int pair = checksum;
    for (int step = 0; step < Short.SIZE; step++) {
      pair = ((pair & 1) == 0 ? pair : pair ^ POLYNOMIAL) >>> 1;
    }
    return pair;
  }

  /** Whether a key is one of these marker keys. */
  public static boolean isMarker(long address, int length) {
    return length == NAME_BYTES && Memory.equalAscii(address, TAG, PREFIX_BYTES);
  }

  /** Whether a command sets or deletes marker keys. Such a command may span several slots. */
  public static boolean areChangedBy(Request request) {
    return request.argc() > 1 && isMarker(request.address(1), request.length(1));
  }

  /**
   * Decodes the slot range of a marker key. The key's name hashes to the first slot, and its value
   * is the last slot.
   */
  public static BitSet slots(long nameAddress, long value) {
    int first = SlotHashing.slot(nameAddress, NAME_BYTES);
    BitSet slots = new BitSet();
    slots.set(first, Math.clamp(value, first, SlotHashing.SLOTS - 1) + 1);
    return slots;
  }
}
