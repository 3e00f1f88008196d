package dev.millrace.engine.snapshot;

import java.io.IOException;

/**
 * Skips an unwanted value using only its RDB layout, without decompressing, copying or validating
 * it.
 *
 * <p>Owned by: the reader's thread.
 */
final class SkippedValue {
  private static final String WHAT = "a value";
  private static final int ID_BYTES = 16;

  private SkippedValue() {}

  /**
   * Skips a value whose type byte and key have been read.
   *
   * @return false, without consuming input, if the type's layout is not known here
   */
  static boolean skip(int type, RdbInput in) throws IOException {
    switch (type) {
      // A string, or a collection serialized as a single string.
      case 0, 9, 10, 11, 12, 13, 16, 17, 20 -> in.skipString(WHAT);
      // A count, followed by that many strings.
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
      // Quicklist nodes, each preceded by its container type.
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
    // Skip the stream's length, three IDs of two numbers each, and the count of entries ever added.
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
