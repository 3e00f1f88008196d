package dev.millrace.engine.acl;

import dev.millrace.engine.glob.GlobPattern;
import dev.millrace.engine.memory.Memory;

/**
 * A key or channel glob, and the permissions it grants on matching names. Its bytes are stored
 * off-heap in {@link PatternStore}.
 *
 * <p>Immutable.
 *
 * @param text the pattern, one char per byte
 * @param permissions {@link #READ}, {@link #WRITE} or both
 */
record Pattern(String text, long address, int permissions) {
  static final int READ = 1;
  static final int WRITE = 2;
  static final int ALL = READ | WRITE;

  boolean matches(long string, int length) {
    return GlobPattern.matchesAll(address, text.length())
        || GlobPattern.matches(address, text.length(), string, length);
  }

  /** Whether the pattern matches every key and grants the wanted permissions. */
  boolean grantsAllKeys(int wanted) {
    return (permissions & wanted) == wanted && text.equals("*");
  }

  /**
   * Whether the pattern's text equals the given bytes. PSUBSCRIBE permissions use this literal
   * comparison.
   */
  boolean equalsLiteral(long string, int length) {
    return text.length() == length && Memory.equal(address, string, length);
  }

  /** Formats the pattern as an ACL key rule. */
  String keyRule() {
    return switch (permissions) {
      case READ -> "%R~" + text;
      case WRITE -> "%W~" + text;
      default -> "~" + text;
    };
  }
}
