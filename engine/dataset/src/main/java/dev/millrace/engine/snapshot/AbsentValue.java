package dev.millrace.engine.snapshot;

import dev.millrace.engine.value.ModuleRdb;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;

/**
 * Skips an RDB value of an unsupported type: a module value or an {@link AbsentType}. For a module
 * value, the caller has already read the module ID.
 *
 * <pre>
 * array           count  0 | 1 insert-index  { index  tag  string | 8 bytes }*
 * roaring bitmap  length  string
 * expiring set    earliest time (8 bytes)  listpack | count  { time  member }*
 * Path Hash       count  { path  count  { field  value }* }*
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
    switch (rdbType) {
      case ModuleRdb.TYPE -> skipFields(from);
      case RdbFormat.TYPE_BITMAP -> {
        from.number();
        from.string();
      }
      case RdbFormat.TYPE_EXPIRING_SET_PACKED -> {
        from.eightBytes();
        from.string();
      }
      case RdbFormat.TYPE_EXPIRING_SET -> skipExpiringSet(from);
      case RdbFormat.TYPE_PATH_HASH -> skipPathHash(from);
      default -> skipArray(from);
    }
  }

  private static void skipExpiringSet(ValueSource from) throws IOException {
    from.eightBytes();
    for (long left = from.length(); left > 0; left--) {
      from.number();
      from.string();
    }
  }

  private static void skipPathHash(ValueSource from) throws IOException {
    for (long paths = from.length(); paths > 0; paths--) {
      from.string();
      for (long fields = from.length(); fields > 0; fields--) {
        from.string();
        from.string();
      }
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
