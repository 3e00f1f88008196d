package dev.millrace.tools.aof;

import java.io.PrintWriter;

/**
 * Formats a command as one readable line that redis-cli accepts. Arguments with special characters
 * are quoted, with {@code \xHH} for unprintable bytes.
 */
public final class CommandText {
  /** Longer arguments are truncated to {@link #SHOWN_BYTES}, unless full output is requested. */
  private static final int UNTRUNCATED_BYTES_MAX = 64;

  private static final int SHOWN_BYTES = 40;
  private static final String HEX = "0123456789abcdef";

  private static final int BUFFERED_CHARS_MAX = 8192;

  private final boolean full;

  /** Creates a formatter. If {@code full} is true, long arguments are not truncated. */
  public CommandText(boolean full) {
    this.full = full;
  }

  /** Prints in pieces, because a command may be larger than the Java heap. */
  public void print(StreamCursor command, PrintWriter out) {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < command.count(); i++) {
      if (i > 0) {
        text.append(' ');
      }
      append(text, command, i, out);
    }
    out.append(text);
  }

  private void append(StringBuilder text, StreamCursor command, int argument, PrintWriter out) {
    int length = command.length(argument);
    int shown = full || length <= UNTRUNCATED_BYTES_MAX ? length : SHOWN_BYTES;
    boolean plain = shown > 0;
    for (int i = 0; i < shown && plain; i++) {
      plain = isPlain(command.at(argument, i));
    }
    if (!plain) {
      text.append('"');
    }
    for (int i = 0; i < shown; i++) {
      appendByte(text, command.at(argument, i));
      if (text.length() >= BUFFERED_CHARS_MAX) {
        out.append(text);
        text.setLength(0);
      }
    }
    if (!plain) {
      text.append('"');
    }
    if (shown < length) {
      text.append("...(").append(length).append(" bytes)");
    }
  }

  private static boolean isPlain(byte b) {
    return b > ' ' && b < 0x7f && b != '"' && b != '\\' && b != '\'';
  }

  private static void appendByte(StringBuilder text, byte b) {
    switch (b) {
      case '\n' -> text.append("\\n");
      case '\r' -> text.append("\\r");
      case '\t' -> text.append("\\t");
      case '"' -> text.append("\\\"");
      case '\\' -> text.append("\\\\");
      default -> {
        if (b >= ' ' && b < 0x7f) {
          text.append((char) b);
        } else {
          text.append("\\x").append(HEX.charAt(b >> 4 & 15)).append(HEX.charAt(b & 15));
        }
      }
    }
  }
}
