package dev.millrace.engine.pipeline;

import dev.millrace.aof.integrity.Proof;
import dev.millrace.engine.memory.Memory;
import java.util.zip.CRC32C;

/**
 * Makes the {@link Proof} of a command without allocating. Each result is valid until the next.
 *
 * <p>Owned by: executor thread.
 */
final class Prover {

  // CRC32C takes no address. A piece of this size stays in the CPU's first cache.
  private final byte[] piece = new byte[8192];
  private final byte[] proof = Proof.blank();
  private final CRC32C crc = new CRC32C();

  byte[] of(long address, long bytes) {
    for (long done = 0; done < bytes; done += piece.length) {
      int length = (int) Math.min(piece.length, bytes - done);
      Memory.get(address + done, piece, 0, length);
      crc.update(piece, 0, length);
    }
    return finish();
  }

  byte[] of(byte[]... parts) {
    for (byte[] part : parts) {
      crc.update(part);
    }
    return finish();
  }

  private byte[] finish() {
    Proof.fill(proof, (int) crc.getValue());
    crc.reset();
    return proof;
  }
}
