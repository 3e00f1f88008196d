package dev.millrace.engine.snapshot;

import java.io.IOException;

/**
 * Passes over a value that nobody wants, by the shape that its type has in RDB: nothing is
 * decompressed, copied or looked at.
 *
 * <p>Owned by: the reader's thread.
 */
final class SkippedValue {
  private static final String WHAT = "a value";
  private static final int ID_BYTES = 16;

  private SkippedValue() {}

  /**
   * Passes over a value whose type byte and key have been read.
   *
   * @return false for a type of a shape that is not told here, of which nothing was read
   */
  static boolean skip(int type, RdbInput in) throws IOException {
    switch (type) {
      // A string; or a collection that is one.
      case 0, 9, 10, 11, 12, 13, 16, 17, 20 -> in.skipString(WHAT);
      // Elements, one after the other.
      case 1, 2, 14 -> each(in, () -> in.skipString(WHAT));
      // Fields with values.
      case 4 ->
          each(
              in,
              () -> {
                in.skipString(WHAT);
                in.skipString(WHAT);
              });
      // Members with binary scores.
      case 5 ->
          each(
              in,
              () -> {
                in.skipString(WHAT);
                in.skip(Double.BYTES, WHAT);
              });
      // Nodes of a list, each after its kind.
      case 18 ->
          each(
              in,
              () -> {
                in.skipLength(WHAT);
                in.skipString(WHAT);
              });
      case 19 -> stream(in);
      default -> {
        return false;
      }
    }
    return true;
  }

  private static void stream(RdbInput in) throws IOException {
    each(
        in,
        () -> {
          in.skipString(WHAT);
          in.skipString(WHAT);
        });
    // The length, three IDs, and the number of entries ever added.
    numbers(in, 8);
    each(in, () -> group(in));
  }

  private static void group(RdbInput in) throws IOException {
    in.skipString(WHAT);
    numbers(in, 3);
    each(
        in,
        () -> {
          in.skip(ID_BYTES + Long.BYTES, WHAT);
          in.skipLength(WHAT);
        });
    each(
        in,
        () -> {
          in.skipString(WHAT);
          in.skip(Long.BYTES, WHAT);
          each(in, () -> in.skip(ID_BYTES, WHAT));
        });
  }

  private static void numbers(RdbInput in, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      in.skipLength(WHAT);
    }
  }

  private interface Element {
    void skip() throws IOException;
  }

  private static void each(RdbInput in, Element element) throws IOException {
    for (long left = in.readLength(WHAT); left > 0; left--) {
      element.skip();
    }
  }
}
