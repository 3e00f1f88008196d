package dev.millrace.engine.process;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;

/**
 * Keeps out of the server log what the threads of the warm-up's server log.
 *
 * <p>Threads: any.
 */
final class SilentThreads extends TurboFilter {
  /** A thread belongs to the group of the thread that created it. */
  static final ThreadGroup GROUP = new ThreadGroup("silent");

  @Override
  @SuppressWarnings("ReferenceEquality") // a group has no value
  public FilterReply decide(
      @Nullable Marker marker,
      Logger logger,
      Level level,
      @Nullable String format,
      Object @Nullable [] arguments,
      @Nullable Throwable cause) {
    return Thread.currentThread().getThreadGroup() == GROUP
        ? FilterReply.DENY
        : FilterReply.NEUTRAL;
  }
}
