package dev.millrace.engine.process;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;

/**
 * Logs each kind of warning of one library at most once a minute. Ratis, for example, warns at
 * every heartbeat while a voter is down.
 *
 * <p>Threads: any.
 */
final class RepeatedWarnings extends TurboFilter {
  private static final long PERIOD_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int KINDS_MAX = 30;

  /** Ratis's repetition counter, which would make every repeat look like a new warning. */
  private static final Pattern REPETITIONS = Pattern.compile(" \\(Repeated [^)]*\\)");

  /**
   * Matches the warnings of Ratis (the Raft library) that this filter always drops. Millrace
   * reports DNS and permission errors itself. "Follower failed" is redundant, because it always
   * comes with another warning.
   */
  private static final Pattern REDUNDANT =
      Pattern.compile("Unable to resolve host|PERMISSION_DENIED|Follower failed");

  private final String library;
  private final LongSupplier nanos;
  private final Set<String> logged = new HashSet<>();
  private long sinceNanos;

  /** A filter for the loggers whose names begin with {@code library}. */
  RepeatedWarnings(String library, LongSupplier nanos) {
    this.library = library;
    this.nanos = nanos;
    sinceNanos = nanos.getAsLong();
  }

  @Override
  public FilterReply decide(
      @Nullable Marker marker,
      Logger logger,
      Level level,
      @Nullable String format,
      Object @Nullable [] arguments,
      @Nullable Throwable cause) {
    boolean applies =
        level.toInt() == Level.WARN_INT && format != null && logger.getName().startsWith(library);
    if (!applies) {
      return FilterReply.NEUTRAL;
    }
    boolean isRedundant = REDUNDANT.matcher(format + Arrays.toString(arguments) + cause).find();
    String kind = logger.getName() + REPETITIONS.matcher(format).replaceFirst("");
    return isRedundant || !isNew(kind) ? FilterReply.DENY : FilterReply.NEUTRAL;
  }

  private synchronized boolean isNew(String kind) {
    if (nanos.getAsLong() - sinceNanos >= PERIOD_NANOS) {
      sinceNanos = nanos.getAsLong();
      logged.clear();
    }
    return logged.size() < KINDS_MAX && logged.add(kind);
  }
}
