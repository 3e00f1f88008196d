package dev.millrace.engine.simulation.machine;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import dev.millrace.backlog.Mappings;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.helpers.FormattingTuple;
import org.slf4j.helpers.MessageFormatter;

/**
 * Gives each simulated process its own server log, and tracks which memory each process has mapped.
 * All simulated processes share one JVM, so this class intercepts every logging and mmap call to
 * find out which process made it.
 */
final class Interception extends TurboFilter implements Mappings.Observer, AutoCloseable {
  private final LoggerContext logging = (LoggerContext) LoggerFactory.getILoggerFactory();
  private final World world;

  Interception(World world) {
    this.world = world;
    start();
    logging.addTurboFilter(this);
    Mappings.observe(this);
  }

  @Override
  public FilterReply decide(
      Marker marker,
      Logger logger,
      Level level,
      @Nullable String format,
      Object @Nullable [] arguments,
      @Nullable Throwable thrown) {
    Program program = caller();
    if (program == null) {
      return FilterReply.NEUTRAL;
    }
    if (!level.isGreaterOrEqual(Level.INFO)) {
      return FilterReply.DENY;
    }
    if (format == null) {
      return FilterReply.ACCEPT; // a call such as isInfoEnabled(), with nothing to log
    }
    FormattingTuple line = MessageFormatter.arrayFormat(format, arguments);
    Throwable cause = thrown == null ? line.getThrowable() : thrown;
    world.log(program, level + " " + line.getMessage() + (cause == null ? "" : ": " + cause));
    if (level.equals(Level.ERROR) && isDefect(cause)) {
      world.scheduler.fail(new AssertionError(program.name() + ": " + line.getMessage(), cause));
    }
    return FilterReply.DENY;
  }

  /**
   * Returns whether a logged exception indicates a bug rather than an I/O error. The server catches
   * some unexpected exceptions and only logs them, so the simulation must look for bugs in the
   * server log too.
   */
  private static boolean isDefect(@Nullable Throwable cause) {
    for (Throwable each = cause; each != null; each = each.getCause()) {
      if (each instanceof IOException) {
        return false;
      }
    }
    return cause != null;
  }

  @Override
  public void mapped(long address, long bytes) {
    Program program = caller();
    if (program != null) {
      program.mapped(address, bytes);
    }
  }

  @Override
  public void unmapped(long address, long bytes) {
    if (caller() != null) {
      world.programs.forEach(program -> program.unmapped(address, bytes));
    }
  }

  @Override
  public void allocated(Runnable free) {
    Program program = caller();
    if (program != null) {
      program.whenFreed.add(free);
    }
  }

  private @Nullable Program caller() {
    Fiber fiber = world.scheduler.running();
    return fiber != null && fiber.thread == Thread.currentThread() ? fiber.program : null;
  }

  @Override
  public void close() {
    logging.getTurboFilterList().remove(this);
    Mappings.observe(null);
  }
}
