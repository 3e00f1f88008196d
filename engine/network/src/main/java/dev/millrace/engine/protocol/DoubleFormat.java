package dev.millrace.engine.protocol;

import dev.millrace.engine.memory.RealText;
import dev.millrace.engine.memory.ShortRealText;

/** How a server writes doubles. Both forms read back as the same double. */
public enum DoubleFormat {
  /** Writes 0.1 as {@code 0.10000000000000001}, like Redis 7.0. */
  SEVENTEEN_DIGITS,

  /** Writes the shortest text that parses back to the same double, like Redis 7.2 and later. */
  SHORTEST;

  /** The maximum text length of a double in either format. */
  public static final int MAX_LENGTH = Math.max(RealText.MAX_LENGTH, ShortRealText.MAX_LENGTH);

  /** Writes the text and returns its length. */
  public int write(double value, long to) {
    return this == SHORTEST ? ShortRealText.write(value, to) : RealText.write(value, to);
  }
}
