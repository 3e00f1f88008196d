package dev.millrace.engine.config;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** An integer directive, such as a count, a duration or a memory size. */
public final class NumberDirective extends Directive {
  /** How the number is written. */
  enum Form {
    INTEGER,
    OCTAL,
    MEMORY,
    /** A memory size of up to 2^64-1 bytes. */
    UNSIGNED_MEMORY,
    /**
     * A memory size of up to 2^64-1 bytes, or a percentage of the memory available to this process.
     */
    SHARE_OF_MEMORY,
    /**
     * A memory size or a percentage of {@code maxmemory}. A percentage is stored as a negative
     * number.
     */
    MEMORY_OR_PERCENT,
    /** A memory size or the word {@code auto}, which is stored as {@link #AUTO}. */
    MEMORY_OR_AUTO
  }

  /** The value of a directive that is set to {@code auto}. */
  public static final long AUTO = -1;

  /**
   * A percentage and the number of bytes computed from it, saved together so that both can be
   * restored.
   */
  private record Share(int percent, long bytes) {}

  private static final String AUTO_WORD = "auto";
  private static final String BAD_MEMORY_OR_PERCENT = "argument must be a memory or percent value";

  private final Form form;
  private final long initial;
  private final long min;
  private final long max;
  private long clampMin = Long.MIN_VALUE;
  private long clampMax = Long.MAX_VALUE;
  private volatile long value;

  /** The percentage from which {@link #value} was computed; 0 for an absolute value. */
  private volatile int share;

  NumberDirective(
      String name, @Nullable String alias, Form form, long initial, long min, long max) {
    super(name, alias);
    this.form = form;
    this.initial = initial;
    this.min = min;
    this.max = max;
    this.value = initial;
  }

  /**
   * The current value; memory sizes are in bytes. An unsigned value above Long.MAX_VALUE is
   * returned as Long.MAX_VALUE. A percentage of {@code maxmemory} is returned negated, so 10 % is
   * -10.
   */
  public long value() {
    long current = value;
    return current < 0 && isUnsigned() ? Long.MAX_VALUE : current;
  }

  long min() {
    return min;
  }

  long max() {
    return max;
  }

  private boolean isUnsigned() {
    return form == Form.UNSIGNED_MEMORY || form == Form.SHARE_OF_MEMORY;
  }

  /** The current value, for a directive whose range fits in an int. */
  public int intValue() {
    return (int) value;
  }

  /** Sets the value programmatically, for example to a system limit. */
  public void value(long number) {
    this.value = number;
  }

  /**
   * Resolves a size or percentage to bytes.
   *
   * @param of the total that a percentage refers to
   */
  public long bytesOf(long of) {
    long current = value;
    return current >= 0 ? current : (long) (of / 100.0 * -current);
  }

  /** Silently clamps accepted values to these bounds. */
  NumberDirective clampedTo(long lower, long upper) {
    clampMin = lower;
    clampMax = upper;
    return this;
  }

  @Override
  void parse(List<String> arguments) throws ConfigException {
    String text = arguments.get(0);
    boolean isShare = form == Form.SHARE_OF_MEMORY && text.endsWith("%");
    int percent = isShare ? (int) -percent(text) : 0;
    long number = isShare ? bytesOfShare(percent) : parseNumber(text);
    share = percent;
    value = isUnsigned() ? number : Math.clamp(number, clampMin, clampMax);
  }

  private long parseNumber(String text) throws ConfigException {
    return switch (form) {
      case INTEGER -> inRange(decimal(text));
      case OCTAL -> inRange(octal(text));
      case MEMORY, UNSIGNED_MEMORY, SHARE_OF_MEMORY ->
          inRange(memory(text, "argument must be a memory value"));
      case MEMORY_OR_PERCENT -> memoryOrPercent(text);
      case MEMORY_OR_AUTO ->
          text.equalsIgnoreCase(AUTO_WORD)
              ? AUTO
              : inRange(memory(text, "argument must be a memory value or 'auto'"));
    };
  }

  private long inRange(long number) throws ConfigException {
    boolean inside;
    if (isUnsigned()) {
      inside = Long.compareUnsigned(number, min) >= 0 && Long.compareUnsigned(number, max) <= 0;
    } else {
      inside = number >= min && number <= max;
    }
    if (inside) {
      return number;
    }
    if (form == Form.OCTAL) {
      throw new ConfigException(
          "argument must be between "
              + Long.toOctalString(min)
              + " and "
              + Long.toOctalString(max)
              + " inclusive");
    }
    throw new ConfigException("argument must be between " + min + " and " + max + " inclusive");
  }

  /** Parses a canonical integer: an optional minus sign and digits without leading zeros. */
  private static long decimal(String text) throws ConfigException {
    int first = text.startsWith("-") ? 1 : 0;
    boolean plain = text.length() > first && text.length() <= 20;
    for (int i = first; plain && i < text.length(); i++) {
      plain = text.charAt(i) >= '0' && text.charAt(i) <= '9';
    }
    plain = plain && (text.charAt(first) != '0' || text.length() == 1);
    if (plain) {
      try {
        return Long.parseLong(text);
      } catch (NumberFormatException overflow) {
        // Falls through to the error below.
      }
    }
    throw new ConfigException("argument couldn't be parsed into an integer");
  }

  private static long octal(String text) throws ConfigException {
    try {
      long number = Long.parseLong(text, 8);
      if (number >= 0 && number <= 0777) {
        return number;
      }
    } catch (NumberFormatException notOctal) {
      // Falls through to the error below.
    }
    throw new ConfigException("argument couldn't be parsed as an octal number");
  }

  private static long memory(String text, String error) throws ConfigException {
    try {
      return MemoryText.parse(text);
    } catch (NumberFormatException notMemory) {
      throw new ConfigException(error);
    }
  }

  private long memoryOrPercent(String text) throws ConfigException {
    return text.endsWith("%") ? percent(text) : inRange(memory(text, BAD_MEMORY_OR_PERCENT));
  }

  private static long bytesOfShare(int percent) throws ConfigException {
    long all = SystemMemory.CURRENT.bytes();
    if (all == Long.MAX_VALUE) {
      throw new ConfigException(
          "cannot determine the total memory of this system: specify a size instead of a percentage");
    }
    return all / 100 * percent;
  }

  /** Parses a percentage and returns it negated. */
  private static long percent(String text) throws ConfigException {
    String digits = text.substring(0, text.length() - 1);
    if (digits.isEmpty() || !digits.chars().allMatch(c -> c >= '0' && c <= '9')) {
      throw new ConfigException(BAD_MEMORY_OR_PERCENT);
    }
    if (digits.length() > 9 || Long.parseLong(digits) > 100) {
      throw new ConfigException("percentage argument must be less or equal to 100");
    }
    return -Long.parseLong(digits);
  }

  @Override
  public String text() {
    long current = value;
    return switch (form) {
      case INTEGER, MEMORY -> Long.toString(current);
      case OCTAL -> Long.toOctalString(current);
      case UNSIGNED_MEMORY, SHARE_OF_MEMORY -> Long.toUnsignedString(current);
      case MEMORY_OR_PERCENT -> current < 0 ? -current + "%" : Long.toString(current);
      case MEMORY_OR_AUTO -> current == AUTO ? AUTO_WORD : Long.toString(current);
    };
  }

  @Override
  String fileText() {
    long current = value;
    return switch (form) {
      case MEMORY, UNSIGNED_MEMORY -> MemoryText.format(current);
      case SHARE_OF_MEMORY -> share > 0 ? share + "%" : MemoryText.format(current);
      case MEMORY_OR_PERCENT, MEMORY_OR_AUTO -> current < 0 ? text() : MemoryText.format(current);
      case INTEGER, OCTAL -> text();
    };
  }

  @Override
  Object snapshot() {
    return share > 0 ? new Share(share, value) : value;
  }

  @Override
  void restore(Object snapshot) {
    share = snapshot instanceof Share of ? of.percent() : 0;
    value = snapshot instanceof Share of ? of.bytes() : (Long) snapshot;
  }

  @Override
  Object defaultSnapshot() {
    return initial;
  }
}
