package dev.millrace.tools.demo;

import dev.millrace.tools.resp.RespConnection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.random.RandomGenerator;

/**
 * Generates SET commands with 16-byte keys and {@value #VALUE_BYTES}-byte values. By default the
 * values are random letters, which RDB compression cannot shrink. The compression demo uses JSON
 * values.
 *
 * <p>Owned by: one thread.
 */
final class Writes {
  static final int VALUE_BYTES = 1000;

  private static final int POOL_BYTES = 1 << 20;
  private static final int KEY_DIGITS = 12;
  private static final byte[] LETTERS =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+-"
          .getBytes(StandardCharsets.US_ASCII);

  private final byte[] head =
      ("*3\r\n$3\r\nSET\r\n$16\r\nkey:000000000000\r\n$" + VALUE_BYTES + "\r\n")
          .getBytes(StandardCharsets.US_ASCII);
  private final int keyEnd = new String(head, StandardCharsets.US_ASCII).lastIndexOf("\r\n$");
  private final byte[] pool;
  private final RandomGenerator random;

  Writes(RandomGenerator random, boolean json) {
    this.random = random;
    this.pool = json ? orders(random) : letters(random);
  }

  private static byte[] letters(RandomGenerator random) {
    byte[] letters = new byte[POOL_BYTES];
    for (int i = 0; i < letters.length; i++) {
      letters[i] = LETTERS[random.nextInt(LETTERS.length)];
    }
    return letters;
  }

  private static byte[] orders(RandomGenerator random) {
    StringBuilder text = new StringBuilder();
    while (text.length() < POOL_BYTES) {
      text.append("{\"order\":").append(random.nextInt(10_000_000));
      text.append(",\"product\":\"SKU-").append(random.nextInt(100_000));
      text.append("\",\"quantity\":").append(random.nextInt(1, 5));
      text.append(",\"state\":\"").append(random.nextBoolean() ? "paid" : "shipped").append("\"},");
    }
    return text.toString().getBytes(StandardCharsets.US_ASCII);
  }

  /** Length of one command on the wire. */
  int commandBytes() {
    return head.length + VALUE_BYTES + 2;
  }

  /** Buffers {@code SET key:<number> <random value>} on the connection. */
  void set(RespConnection to, long number) throws IOException {
    long left = number;
    for (int i = keyEnd - 1; i >= keyEnd - KEY_DIGITS; i--) {
      head[i] = (byte) ('0' + left % 10);
      left /= 10;
    }
    to.write(head, 0, head.length);
    to.write(pool, random.nextInt(POOL_BYTES - VALUE_BYTES), VALUE_BYTES);
    to.lineEnd();
  }

  /** A random number below {@code bound}. */
  long randomBelow(long bound) {
    return random.nextLong(bound);
  }
}
