package dev.millrace.engine.admin.debug;

import dev.millrace.engine.memory.Memory;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * Order-dependent and order-independent ways to add data to a {@value #BYTES}-byte digest.
 *
 * <p>Owned by: one thread.
 */
final class Sha1Mix {
  static final int BYTES = 20;

  private final MessageDigest sha1;

  Sha1Mix() {
    try {
      sha1 = MessageDigest.getInstance("SHA-1");
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Adds data to the digest; the order of calls does not matter. */
  void xor(byte[] digest, byte[] with) {
    combine(digest, sha1.digest(with));
  }

  /**
   * XORs {@code other} into {@code digest}. Build {@code other} only with {@link #xor}, never with
   * the order-dependent {@link #mix}.
   */
  static void combine(byte[] digest, byte[] other) {
    for (int i = 0; i < BYTES; i++) {
      digest[i] ^= other[i];
    }
  }

  /** Like {@link #xor(byte[], byte[])}, for off-heap data. */
  void xor(byte[] digest, long address, long bytes) {
    sha1.update(Memory.view(address, Math.toIntExact(bytes)));
    combine(digest, sha1.digest());
  }

  /** Adds data to the digest; the order of calls matters. */
  void mix(byte[] digest, byte[] with) {
    xor(digest, with);
    rehash(digest);
  }

  /** Like {@link #mix(byte[], byte[])}, for off-heap data. */
  void mix(byte[] digest, long address, long bytes) {
    xor(digest, address, bytes);
    rehash(digest);
  }

  private void rehash(byte[] digest) {
    byte[] mixed = sha1.digest(digest);
    System.arraycopy(mixed, 0, digest, 0, BYTES);
  }
}
