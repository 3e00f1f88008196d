package dev.millrace.engine.snapshot;

import org.jspecify.annotations.Nullable;

/** The core value types of Redis and Valkey that Millrace lacks, and can name and read past. */
public enum AbsentType {
  ARRAY("array", true),
  PATH_HASH("Path Hash", true),
  ROARING_BITMAP("roaring bitmap", false),
  EXPIRING_SET("set with expiring members", false);

  /** The name in reports. */
  public final String label;

  /**
   * Whether a server may leave such keys out. It may not if ordinary commands use them: a replayed
   * SADD or BITOP would then store a wrong value.
   */
  public final boolean isSkippable;

  AbsentType(String label, boolean isSkippable) {
    this.label = label;
    this.isSkippable = isSkippable;
  }

  /** Returns the type of a value type code, or null if it is none of these. */
  public static @Nullable AbsentType of(int rdbType) {
    return switch (rdbType) {
      case RdbFormat.TYPE_ARRAY -> ARRAY;
      case RdbFormat.TYPE_PATH_HASH -> PATH_HASH;
      case RdbFormat.TYPE_BITMAP -> ROARING_BITMAP;
      case RdbFormat.TYPE_EXPIRING_SET_PACKED, RdbFormat.TYPE_EXPIRING_SET -> EXPIRING_SET;
      default -> null;
    };
  }
}
