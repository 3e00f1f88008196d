package dev.millrace.engine.pipeline;

import dev.millrace.aof.integrity.CommandChecksum;
import dev.millrace.engine.memory.Longs;
import dev.millrace.engine.memory.Memory;
import java.util.zip.CRC32C;

/**
 * Builds a command's checksum record ({@link CommandChecksum}) without allocating. The returned
 * array is reused by the next call.
 *
 * <p>Owned by: executor thread.
 */
final class CommandChecksumBuilder {

  // A copy buffer, because CRC32C cannot read from a raw address. It fits in the CPU's L1 cache.
  private final byte[] chunk = new byte[8192];
  private final byte[] checksum = CommandChecksum.blank();
  private final CRC32C crc = new CRC32C();

  byte[] of(long address, long bytes) {
    update(address, bytes);
    return finish();
  }

  /** For a command in pieces, given as pairs of an address and a length. */
  byte[] of(Longs pieces) {
    for (long i = 0; i < pieces.size(); i += 2) {
      update(pieces.get(i), pieces.get(i + 1));
    }
    return finish();
  }

  byte[] of(byte[]... parts) {
    for (byte[] part : parts) {
      crc.update(part);
    }
    return finish();
  }

  private void update(long address, long bytes) {
    for (long done = 0; done < bytes; done += chunk.length) {
      int length = (int) Math.min(chunk.length, bytes - done);
      Memory.get(address + done, chunk, 0, length);
      crc.update(chunk, 0, length);
    }
  }

  private byte[] finish() {
    CommandChecksum.fill(checksum, (int) crc.getValue());
    crc.reset();
    return checksum;
  }
}
