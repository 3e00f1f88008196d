package dev.millrace.engine.command;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.protocol.Request;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;

/**
 * Marker keys with which a cluster master records that its keys in a slot range are only copies of
 * another shard's keys. A mark hashes to the first slot of the range, and its value is the last
 * slot. MSET creates marks. DEL removes them once the shard owns the slots, and UNLINK removes them
 * once it has deleted the copies. Backups and AOFs contain these commands, so their meaning must
 * not change.
 *
 * <p>Thread-safe.
 */
public final class CopyMarks {
  /** The key prefix of every mark. */
  public static final String PREFIX = "millrace:copied-up-to:{";

  /** The length of every name: two bytes of hash tag and a brace follow the prefix. */
  public static final int NAME_BYTES = PREFIX.length() + 3;

  private static final byte[] PREFIX_BYTES = PREFIX.getBytes(StandardCharsets.US_ASCII);
  private static final int TAG = PREFIX.length();

  /** The polynomial of the CRC16 that maps keys to slots. */
  private static final int POLYNOMIAL = 0x11021;

  private CopyMarks() {}

  /** The name of the mark in a slot. */
  public static byte[] name(int slot) {
    byte[] name = (PREFIX + "  }").getBytes(StandardCharsets.US_ASCII);
    // Four checksums map to each slot, each produced by one byte pair. Skip pairs with a closing
    // brace, which would end the hash tag.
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

  /** Whether a key is a mark. */
  public static boolean isMark(long address, int length) {
    return length == NAME_BYTES && Memory.equalAscii(address, TAG, PREFIX_BYTES);
  }

  /** Whether a command sets or deletes marks. Such a command may span several slots. */
  public static boolean areChangedBy(Request request) {
    return request.argc() > 1 && isMark(request.address(1), request.length(1));
  }

  /** The slots that the mark of this name and value covers. */
  public static BitSet slots(long nameAddress, long value) {
    int first = SlotHashing.slot(nameAddress, NAME_BYTES);
    BitSet slots = new BitSet();
    slots.set(first, Math.clamp(value, first, SlotHashing.SLOTS - 1) + 1);
    return slots;
  }
}
