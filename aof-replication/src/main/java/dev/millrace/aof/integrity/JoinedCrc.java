package dev.millrace.aof.integrity;

/**
 * The CRC-32C of two runs of bytes together, from that of each: so that bytes need not be read a
 * second time. A checksum is the remainder of a polynomial, and each byte that follows multiplies
 * that by x to the eighth. The highest bit stands for the lowest power.
 */
public final class JoinedCrc {
  private static final int CASTAGNOLI = 0x82F63B78;
  private static final int X_TO_THE_EIGHTH = Integer.MIN_VALUE >>> 8;

  private JoinedCrc() {}

  public static int of(int first, int second, long secondBytes) {
    int shifted = first;
    int power = X_TO_THE_EIGHTH;
    for (long left = secondBytes; left != 0; left >>>= 1) {
      if ((left & 1) != 0) {
        shifted = multiply(shifted, power);
      }
      power = multiply(power, power);
    }
    return shifted ^ second;
  }

  private static int multiply(int a, int b) {
    int product = 0;
    int term = b;
    for (int left = a; left != 0; left <<= 1) {
      product ^= left < 0 ? term : 0;
      term = term >>> 1 ^ ((term & 1) == 0 ? 0 : CASTAGNOLI);
    }
    return product;
  }
}
