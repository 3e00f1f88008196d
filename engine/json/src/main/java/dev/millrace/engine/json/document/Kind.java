package dev.millrace.engine.json.document;

import java.util.Locale;

/** The kind of a JSON value, determined by its first byte. */
public enum Kind {
  OBJECT,
  ARRAY,
  STRING,
  NUMBER,
  BOOLEAN,
  NULL;

  private final String typeName = name().toLowerCase(Locale.ROOT);

  /** The kind of the value that begins with this byte. */
  public static Kind of(byte first) {
    return switch (first) {
      case '{' -> OBJECT;
      case '[' -> ARRAY;
      case '"' -> STRING;
      case 't', 'f' -> BOOLEAN;
      case 'n' -> NULL;
      default -> NUMBER;
    };
  }

  /** The type name used in replies. */
  public String typeName() {
    return typeName;
  }

  public boolean isContainer() {
    return this == OBJECT || this == ARRAY;
  }
}
