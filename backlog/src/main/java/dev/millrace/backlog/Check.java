package dev.millrace.backlog;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Assertions at component boundaries that stay enabled in production.
 *
 * <p>A failed check is a programming error and throws {@link AssertionError}. Operational errors
 * such as a full disk, a lost connection or a corrupt file have their own exceptions. Hot loops use
 * {@code assert} instead, because a check always evaluates its arguments. The {@code long}
 * overloads avoid boxing unless the check fails.
 *
 * <p>Stateless and thread-safe.
 */
public final class Check {
  private Check() {}

  /** Throws with {@code message} unless {@code condition} holds. */
  public static void that(boolean condition, String message) {
    if (!condition) {
      throw new AssertionError(message);
    }
  }

  /** As {@link #that(boolean, String)}; the message is a format with one {@code %d}. */
  public static void that(boolean condition, String format, long argument) {
    if (!condition) {
      throw failure(format, argument);
    }
  }

  /** As {@link #that(boolean, String)}; the message is a format with two {@code %d}. */
  public static void that(boolean condition, String format, long first, long second) {
    if (!condition) {
      throw failure(format, first, second);
    }
  }

  /** As {@link #that(boolean, String)}; the message is a format with three {@code %d}. */
  public static void that(boolean condition, String format, long first, long second, long third) {
    if (!condition) {
      throw failure(format, first, second, third);
    }
  }

  /** As {@link #that(boolean, String)}; the message is a {@link String#format} of the arguments. */
  @SuppressWarnings("AnnotateFormatMethod") // @FormatMethod would add a dependency
  public static void that(boolean condition, String format, @Nullable Object... arguments) {
    if (!condition) {
      throw failure(format, arguments);
    }
  }

  /** Returns {@code value}; throws with {@code message} if it is null. */
  public static <T> T present(@Nullable T value, String message) {
    if (value == null) {
      throw new AssertionError(message);
    }
    return value;
  }

  @SuppressWarnings("AnnotateFormatMethod") // @FormatMethod would add a dependency
  private static AssertionError failure(String format, @Nullable Object... arguments) {
    return new AssertionError(String.format(Locale.ROOT, format, arguments));
  }
}
