package dev.millrace.bench.replication;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.SplittableRandom;

/**
 * Draws the numbers and values of a {@link PeakLoad}, the same ones in every run.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class ValueDraw {
  private static final int PRODUCTS = 200_000;

  private final SplittableRandom random = new SplittableRandom(1);
  private final StringBuilder json = new StringBuilder();

  ValueDraw() {
    for (int i = 0; i < PRODUCTS; i++) {
      json.append("{\"id\":").append(below(10_000_000));
      json.append(",\"sku\":\"").append(HexFormat.of().toHexDigits(random.nextLong(), 10));
      json.append("\",\"price\":").append(below(200)).append('.');
      json.append(below(10)).append(below(10)).append(",\"in_stock\":true},");
    }
  }

  /** Random letters, so that snapshots are about as large as the dataset, as is typical. */
  static String incompressible(int bytes) {
    SplittableRandom letters = new SplittableRandom(20_26);
    StringBuilder text = new StringBuilder(bytes);
    for (int i = 0; i < bytes; i++) {
      text.append((char) ('0' + letters.nextInt(64)));
    }
    return text.toString();
  }

  int below(int bound) {
    return random.nextInt(bound);
  }

  /** An incompressible value, with one byte per char. */
  String noise(int bytes) {
    byte[] value = new byte[bytes];
    random.nextBytes(value);
    return new String(value, StandardCharsets.ISO_8859_1);
  }

  /** A compressible value: a piece of JSON, without spaces. */
  String text(int bytes) {
    int start = below(json.length() - bytes);
    return json.substring(start, start + bytes);
  }
}
