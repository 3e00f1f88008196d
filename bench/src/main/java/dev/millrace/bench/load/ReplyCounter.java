package dev.millrace.bench.load;

import java.nio.ByteBuffer;

/**
 * Counts complete RESP replies in a byte stream that may be split anywhere, skipping bulk payloads.
 * An error reply aborts the run, because timing rejected requests is meaningless.
 *
 * <p>Owned by: one generator thread.
 */
public final class ReplyCounter {
  private static final int LINE_MAX = 1 << 16;

  /** Remaining bytes of the current bulk string, including its CRLF. */
  private long skip;

  /**
   * The number of RESP values that remain to be read in the current reply, including array
   * elements.
   */
  private long valuesLeft = 1;

  private final StringBuilder line = new StringBuilder();

  /**
   * Consumes the whole buffer.
   *
   * @return the number of replies completed
   * @throws IllegalStateException on an error reply, with its text
   */
  public int count(ByteBuffer in) {
    int completed = 0;
    while (in.hasRemaining()) {
      if (skip > 0) {
        int step = (int) Math.min(skip, in.remaining());
        in.position(in.position() + step);
        skip -= step;
        if (skip == 0) {
          completed += end();
        }
      } else {
        completed += headLine(in);
      }
    }
    return completed;
  }

  private int headLine(ByteBuffer in) {
    // Fast path for the common case: a complete "+OK" in the buffer.
    if (line.isEmpty()
        && in.remaining() >= 5
        && in.get(in.position()) == '+'
        && in.get(in.position() + 4) == '\n') {
      in.position(in.position() + 5);
      return end();
    }
    while (in.hasRemaining()) {
      char next = (char) in.get();
      if (next == '\n') {
        return endOfLine();
      }
      if (line.length() == LINE_MAX) {
        throw new IllegalStateException(
            "unterminated first line of a reply: " + line.substring(0, 80));
      }
      line.append(next);
    }
    return 0;
  }

  private int endOfLine() {
    char type = line.charAt(0);
    if (type == '-') {
      throw new IllegalStateException("the server replied: " + line);
    }
    boolean isText = type == '$' || type == '=';
    if (isText || type == '*' || type == '~' || type == '%') {
      long length = Long.parseLong(line, 1, line.length() - 1, 10);
      line.setLength(0);
      if (!isText && length > 0) {
        valuesLeft += (type == '%' ? 2 * length : length) - 1;
        return 0;
      }
      if (isText && length >= 0) {
        skip = length + 2;
        return 0;
      }
      return end();
    }
    if ("+:,_#".indexOf(type) < 0) {
      throw new IllegalStateException("not a RESP reply: " + line);
    }
    line.setLength(0);
    return end();
  }

  private int end() {
    valuesLeft--;
    if (valuesLeft > 0) {
      return 0;
    }
    valuesLeft = 1;
    return 1;
  }
}
