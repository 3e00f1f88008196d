package dev.millrace.engine.process;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.LayoutBase;
import ch.qos.logback.core.util.CachingDateFormatter;
import java.util.function.Supplier;

/**
 * A line of the log, as redis-server writes it and what reads its log expects:
 *
 * <pre>
 * ‹process› : ‹M, or S on a replica› ‹time› ‹. debug, * notice, # warning› ‹text›
 * </pre>
 *
 * <p>Any thread.
 */
final class ServerLogLayout extends LayoutBase<ILoggingEvent> {
  private static volatile Supplier<String> role = () -> "M";

  private final CachingDateFormatter time = new CachingDateFormatter("dd MMM yyyy HH:mm:ss.SSS");
  private final long process = ProcessHandle.current().pid();

  /** Sets who tells by a letter what the server is, as far as another thread can see. */
  static void role(Supplier<String> tells) {
    role = tells;
  }

  @Override
  public String doLayout(ILoggingEvent event) {
    StringBuilder line = new StringBuilder(128);
    line.append(process).append(':').append(role.get()).append(' ');
    line.append(time.format(event.getTimeStamp())).append(sign(event.getLevel()));
    line.append(event.getFormattedMessage()).append('\n');
    if (event.getThrowableProxy() != null) {
      line.append(ThrowableProxyUtil.asString(event.getThrowableProxy()));
    }
    return line.toString();
  }

  private static String sign(Level level) {
    if (level.isGreaterOrEqual(Level.WARN)) {
      return " # ";
    }
    return level.isGreaterOrEqual(Level.INFO) ? " * " : " . ";
  }
}
