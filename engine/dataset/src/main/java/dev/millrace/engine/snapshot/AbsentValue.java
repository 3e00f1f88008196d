package dev.millrace.engine.snapshot;

import dev.millrace.engine.value.ModuleRdb;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;

/**
 * Skips an RDB value of an unsupported type: a module value or a Redis 8.8 array. For a module
 * value, the caller has already read the module ID.
 *
 * <pre>
 * array    count  0 | 1 insert-index  { index  tag  string | 8 bytes }*
 * </pre>
 */
final class AbsentValue {
  private static final int TAG_STRING = 0;
  private static final int TAG_INTEGER = 1;
  private static final int TAG_DOUBLE = 2;
  private static final int TAG_SHORT_STRING = 3;

  private AbsentValue() {}

  /**
   * Skips the unread part of an RDB value whose type is unsupported. A failed load signals such a
   * value through {@link ValueFormatException#skippableType}.
   */
  static void skip(int rdbType, ValueSource from) throws IOException {
    if (rdbType == ModuleRdb.TYPE) {
      skipFields(from);
    } else {
      skipArray(from);
    }
  }

  private static void skipFields(ValueSource from) throws IOException {
    for (long kind = from.length(); kind != RdbFormat.MODULE_EOF; kind = from.length()) {
      if (kind == RdbFormat.MODULE_SIGNED || kind == RdbFormat.MODULE_UNSIGNED) {
        from.number();
      } else if (kind == RdbFormat.MODULE_FLOAT) {
        for (int i = 0; i < Float.BYTES; i++) {
          from.oneByte();
        }
      } else if (kind == RdbFormat.MODULE_DOUBLE) {
        from.eightBytes();
      } else if (kind == RdbFormat.MODULE_STRING) {
        from.string();
      } else {
        throw new ValueFormatException("unknown module opcode " + kind);
      }
    }
  }

  private static void skipArray(ValueSource from) throws IOException {
    long count = from.length();
    if (from.length() != 0) {
      from.number();
    }
    for (long left = count; left > 0; left--) {
      from.number();
      long tag = from.length();
      if (tag == TAG_STRING || tag == TAG_SHORT_STRING) {
        from.string();
      } else if (tag == TAG_INTEGER || tag == TAG_DOUBLE) {
        from.eightBytes();
      } else {
        throw new ValueFormatException("unknown tag " + tag + " of an array element");
      }
    }
  }
}
