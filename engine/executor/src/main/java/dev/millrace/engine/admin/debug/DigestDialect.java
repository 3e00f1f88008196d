package dev.millrace.engine.admin.debug;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.RealText;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.ShortRealText;
import java.nio.charset.StandardCharsets;

/** The ways in which stock servers compute DEBUG DIGEST. Equal data has another digest in each. */
enum DigestDialect {
  /**
   * Scores as {@code %.17g}. This is our own dialect, whatever {@code redis-version} is, so that
   * all releases of Millrace agree.
   */
  REDIS_7_0("redis-7.0"),
  /** Scores in their shortest form. */
  REDIS_7_2("redis-7.2"),
  /** Scores in their shortest form, and nothing of a field's TTL. */
  VALKEY("valkey");

  final String word;

  DigestDialect(String word) {
    this.word = word;
  }

  boolean marksExpiringFields() {
    return this != VALKEY;
  }

  byte[] score(double score) {
    if (Double.isInfinite(score)) {
      return ascii(score > 0 ? "inf" : "-inf");
    }
    if (this == REDIS_7_0) {
      return ascii(RealText.text(score));
    }
    try (Region text = new Region(ShortRealText.MAX_LENGTH)) {
      return Memory.bytes(text.address(), ShortRealText.writeByGrisu(score, text.address()));
    }
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}
