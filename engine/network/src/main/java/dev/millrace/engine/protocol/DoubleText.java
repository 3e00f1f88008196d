package dev.millrace.engine.protocol;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.RealText;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.ShortRealText;
import java.nio.charset.StandardCharsets;

/** Formats doubles as C does. */
public final class DoubleText {
  private DoubleText() {}

  /** A finite double as {@code printf("%.17g")} prints it. Allocates. */
  public static String percent17g(double value) {
    return RealText.text(value);
  }

  /** A double in {@link DoubleFormat#SHORTEST} form. Allocates. */
  public static String shortest(double value) {
    try (Region scratch = new Region(ShortRealText.MAX_LENGTH)) {
      int length = ShortRealText.write(value, scratch.address());
      return new String(Memory.bytes(scratch.address(), length), StandardCharsets.US_ASCII);
    }
  }
}
