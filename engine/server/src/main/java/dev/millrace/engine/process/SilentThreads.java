package dev.millrace.engine.process;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;

/**
 * Suppresses log output from the threads of the temporary servers that warm up the JIT compiler.
 *
 * <p>Threads: any.
 */
final class SilentThreads extends TurboFilter {
  /** The group of silenced threads. Child threads inherit the group. */
  static final ThreadGroup GROUP =
      new ThreadGroup("silent") {
        @Override
        public void uncaughtException(Thread thread, Throwable cause) {
          // The default handler would end the real server if no further thread can be started.
        }
      };

  @Override
  @SuppressWarnings("ReferenceEquality") // thread groups are compared by identity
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
