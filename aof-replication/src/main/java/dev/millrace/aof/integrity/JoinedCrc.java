package dev.millrace.aof.integrity;

/**
 * Combines the CRC-32Cs of two adjacent byte ranges without rereading them.
 *
 * <p>A CRC is the remainder of a polynomial division, and each appended byte multiplies it by x^8.
 * The combined CRC is therefore the first CRC, multiplied by x^8 once per byte of the second range,
 * XOR the second CRC. In an int, the highest bit represents the lowest power of x.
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
