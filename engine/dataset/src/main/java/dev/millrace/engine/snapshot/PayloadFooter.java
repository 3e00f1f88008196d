package dev.millrace.engine.snapshot;

import dev.millrace.engine.memory.Memory;
import java.io.IOException;

/**
 * The end of a DUMP or FUNCTION DUMP payload. Any version is accepted, because the type bytes tell
 * whether the content is known. Since Redis 8.4, a checksum of 0 means that there is none.
 *
 * <pre>
 * version (2 bytes, little-endian)  crc64 (8 bytes, little-endian)
 * </pre>
 *
 * <p>The methods take the address and length of the whole payload. Stateless and thread-safe.
 */
public final class PayloadFooter {
  static final int BYTES = Short.BYTES + Long.BYTES;

  private PayloadFooter() {}

  static void write(RdbOutput out) throws IOException {
    out.putShort(RdbFormat.VERSION_WRITTEN);
    out.putLong(out.crc());
  }

  static int version(long address, long bytes) {
    return Memory.getShort(address + bytes - BYTES) & 0xffff;
  }

  static long checksum(long address, long bytes) {
    return Memory.getLong(address + bytes - Long.BYTES);
  }

  static boolean isValid(long address, long bytes, boolean mayLackChecksum) {
    if (bytes < BYTES) {
      return false;
    }
    long stored = checksum(address, bytes);
    return (stored == 0 && mayLackChecksum)
        || stored == Crc64.update(Crc64.EMPTY, address, bytes - Long.BYTES);
  }

  /** Whether Redis 7.0 accepts a valid footer too. */
  public static boolean suitsRedis70(long address, long bytes) {
    return version(address, bytes) <= RdbFormat.VERSION_WRITTEN && checksum(address, bytes) != 0;
  }
}
