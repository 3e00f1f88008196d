package dev.millrace.engine.tls;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.GeneralSecurityException;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * The scrypt key derivation function (RFC 7914), which Java lacks.
 *
 * @param cost N, the number of blocks held in memory; a power of two
 * @param blockSize r; a block has 128 × r bytes
 * @param parallel p, the number of blocks to mix, which is done sequentially here
 */
record Scrypt(byte[] salt, int cost, int blockSize, int parallel) {
  /**
   * The memory limit for deriving a key. Costlier scrypt parameters are rejected, because the
   * server's heap is small.
   */
  private static final long MEMORY_BYTES_MAX = 64L << 20;

  private static final int WORDS = 16;

  /** Derives a key from a password. */
  byte[] key(String password, int bytes) throws GeneralSecurityException {
    long blockBytes = 128L * blockSize;
    boolean fits =
        cost > 1
            && Integer.bitCount(cost) == 1
            && blockSize > 0
            && parallel > 0
            && blockBytes * cost <= MEMORY_BYTES_MAX
            && blockBytes * parallel <= MEMORY_BYTES_MAX;
    if (!fits) {
      throw new GeneralSecurityException("the key's scrypt parameters exceed the supported limits");
    }
    byte[] blocks = stretch(password, salt, (int) blockBytes * parallel);
    ByteBuffer at = ByteBuffer.wrap(blocks).order(ByteOrder.LITTLE_ENDIAN);
    int[] block = new int[32 * blockSize];
    for (int i = 0; i < parallel; i++) {
      int from = i * (int) blockBytes;
      at.position(from).asIntBuffer().get(block);
      mix(block);
      at.position(from).asIntBuffer().put(block);
    }
    return stretch(password, blocks, bytes);
  }

  private static byte[] stretch(String password, byte[] salt, int bytes)
      throws GeneralSecurityException {
    return SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
        .generateSecret(new PBEKeySpec(password.toCharArray(), salt, 1, bytes * 8))
        .getEncoded();
  }

  /** ROMix: fills memory with successive blocks, then reads them in a data-dependent order. */
  private void mix(int[] block) {
    int length = block.length;
    int[] kept = new int[length * cost];
    int[] scratch = new int[length];
    for (int i = 0; i < cost; i++) {
      System.arraycopy(block, 0, kept, i * length, length);
      mixBlock(block, scratch);
    }
    for (int i = 0; i < cost; i++) {
      int from = (block[length - WORDS] & (cost - 1)) * length;
      for (int j = 0; j < length; j++) {
        block[j] ^= kept[from + j];
      }
      mixBlock(block, scratch);
    }
  }

  /**
   * BlockMix of RFC 7914. The output has the even-numbered 64-byte chunks first, then the
   * odd-numbered ones.
   */
  private static void mixBlock(int[] block, int[] scratch) {
    int parts = block.length / WORDS;
    int[] x = new int[WORDS];
    System.arraycopy(block, block.length - WORDS, x, 0, WORDS);
    for (int i = 0; i < parts; i++) {
      for (int j = 0; j < WORDS; j++) {
        x[j] ^= block[i * WORDS + j];
      }
      salsa(x);
      int to = (i % 2 == 0 ? i / 2 : parts / 2 + i / 2) * WORDS;
      System.arraycopy(x, 0, scratch, to, WORDS);
    }
    System.arraycopy(scratch, 0, block, 0, block.length);
  }

  /** Salsa20/8, as four double rounds: columns, then rows. */
  private static void salsa(int[] words) {
    int[] x = words.clone();
    for (int i = 0; i < 4; i++) {
      quarter(x, 0, 4, 8, 12);
      quarter(x, 5, 9, 13, 1);
      quarter(x, 10, 14, 2, 6);
      quarter(x, 15, 3, 7, 11);
      quarter(x, 0, 1, 2, 3);
      quarter(x, 5, 6, 7, 4);
      quarter(x, 10, 11, 8, 9);
      quarter(x, 15, 12, 13, 14);
    }
    for (int i = 0; i < WORDS; i++) {
      words[i] += x[i];
    }
  }

  private static void quarter(int[] x, int a, int b, int c, int d) {
    x[b] ^= Integer.rotateLeft(x[a] + x[d], 7);
    x[c] ^= Integer.rotateLeft(x[b] + x[a], 9);
    x[d] ^= Integer.rotateLeft(x[c] + x[b], 13);
    x[a] ^= Integer.rotateLeft(x[d] + x[c], 18);
  }
}
