package dev.millrace.engine.timeseries;

import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.timeseries.store.Name;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Writes samples to a reply. In RESP2 a value is a simple string with the shortest digits that
 * identify it, laid out as Redis does: {@code 12.5}, but {@code 5E-1} and {@code 1E16}.
 *
 * <p>Owned by: executor thread.
 */
final class SampleReplies implements Rows, AutoCloseable {
  private static final double PLAIN_MAX = 0x1p52;

  private final Region line = new Region(64);
  private final StringBuilder text = new StringBuilder();
  private @Nullable ReplyWriter target;

  static void name(ReplyWriter reply, long name) {
    reply.bulk(Name.address(name), Name.length(name));
  }

  /** Begins a collection that is a map in RESP3, and an array of arrays in RESP2. */
  static void entries(ReplyWriter reply, long count) {
    if (reply.protocol() == 2) {
      reply.array(count);
    } else {
      reply.map(count);
    }
  }

  /** Begins one of the {@link #entries}, which in RESP2 has this many elements. */
  static void entry(ReplyWriter reply, int elements) {
    if (reply.protocol() == 2) {
      reply.array(elements);
    }
  }

  /** Directs the following rows to a reply. */
  Rows to(ReplyWriter reply) {
    target = reply;
    return this;
  }

  @Override
  public void row(long time, double[] values, int width) {
    ReplyWriter reply = Objects.requireNonNull(target);
    reply.array(1L + width);
    reply.integer(time);
    for (int i = 0; i < width; i++) {
      value(reply, values[i]);
    }
  }

  void sample(ReplyWriter reply, long time, double value) {
    reply.array(2);
    reply.integer(time);
    value(reply, value);
  }

  private void value(ReplyWriter reply, double value) {
    if (reply.protocol() != 2) {
      reply.doubleValue(value);
    } else if (!Double.isFinite(value)) {
      reply.simple(Double.isNaN(value) ? "NaN" : value > 0 ? "Infinity" : "-Infinity");
    } else {
      long at = put(line.address(), '+');
      at = Double.doubleToRawLongBits(value) < 0 ? put(at, '-') : at;
      double size = Math.abs(value);
      at =
          size <= PLAIN_MAX && size == Math.rint(size)
              ? Decimal.write(at, (long) size)
              : shortest(at, size);
      reply.raw(line.address(), put(put(at, '\r'), '\n') - line.address());
    }
  }

  private static long put(long at, char symbol) {
    Memory.putByte(at, (byte) symbol);
    return at + 1;
  }

  private long shortest(long to, double value) {
    text.setLength(0);
    text.append(value);
    long at = to;
    if (value >= 1 && value < 1e7) {
      // Java has the same layout here.
      for (int i = 0; i < text.length(); i++) {
        at = put(at, text.charAt(i));
      }
      return at;
    }
    long digits = 0;
    int end = 0;
    for (; end < text.length() && text.charAt(end) != 'E'; end++) {
      digits = text.charAt(end) == '.' ? digits : 10 * digits + text.charAt(end) - '0';
    }
    // One digit precedes the point, in 0.05 as in 5.0E-4.
    int power =
        2 - end + (end < text.length() ? Integer.parseInt(text, end + 1, text.length(), 10) : 0);
    for (; digits % 10 == 0; power++) {
      digits /= 10;
    }
    int count = Decimal.length(digits);
    boolean isPlain = value >= 1 && power <= 0;
    int whole = isPlain ? count + power : 1;
    at = Decimal.write(to, digits);
    if (whole < count) {
      Memory.copy(to + whole, to + whole + 1, count - whole);
      put(to + whole, '.');
      at++;
    }
    return isPlain ? at : Decimal.write(put(at, 'E'), power + count - 1L);
  }

  @Override
  public void close() {
    line.close();
  }
}
