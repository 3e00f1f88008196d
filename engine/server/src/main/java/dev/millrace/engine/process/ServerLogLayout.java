package dev.millrace.engine.process;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.LayoutBase;
import ch.qos.logback.core.encoder.JsonEscapeUtil;
import ch.qos.logback.core.util.CachingDateFormatter;
import dev.millrace.engine.config.ByteText;
import dev.millrace.engine.config.ServerSettings.LogFormat;
import dev.millrace.engine.config.ServerSettings.LogTimestampFormat;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * A line of the server log, as redis-server writes it, or in Valkey's logfmt or JSON format:
 *
 * <pre>
 * ‹process› : ‹M, or S on a replica› ‹time› ‹. debug, * notice, # warning› ‹text›
 * </pre>
 *
 * <p>Any thread.
 */
final class ServerLogLayout extends LayoutBase<ILoggingEvent> {
  private static final String LOGFMT = "pid=%s role=%s timestamp=\"%s\" level=%s message=\"%s\"\n";
  private static final String JSON =
      "{\"pid\":%s,\"role\":\"%s\",\"timestamp\":\"%s\",\"level\":\"%s\",\"message\":\"%s\"}\n";

  private static final int TRACE_INDENT = 2;

  /** What could end a line or control a terminal, apart from LF. */
  private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}&&[^\\t\\n]]");

  private static volatile Supplier<String> role = () -> "M";
  private static volatile LogFormat format = LogFormat.LEGACY;
  private static volatile LogTimestampFormat timestampFormat = LogTimestampFormat.LEGACY;

  private final CachingDateFormatter legacyTime =
      new CachingDateFormatter("dd MMM yyyy HH:mm:ss.SSS");
  private final CachingDateFormatter isoTime =
      new CachingDateFormatter("yyyy-MM-dd'T'HH:mm:ss.SSSxxx");
  private final long pid = ProcessHandle.current().pid();

  /** Sets the supplier of the role letter, such as M or S. Any thread may call the supplier. */
  static void role(Supplier<String> letter) {
    role = letter;
  }

  /** Applies {@code log-format} and {@code log-timestamp-format}. */
  static void format(LogFormat lineFormat, LogTimestampFormat timeFormat) {
    format = lineFormat;
    timestampFormat = timeFormat;
  }

  @Override
  public String doLayout(ILoggingEvent event) {
    String time =
        switch (timestampFormat) {
          case LEGACY -> legacyTime.format(event.getTimeStamp());
          case ISO8601 -> isoTime.format(event.getTimeStamp());
          case MILLISECONDS -> Long.toString(event.getTimeStamp());
        };
    String message = ByteText.readable(String.valueOf(event.getFormattedMessage()));
    String trace = ByteText.readable(ThrowableProxyUtil.asString(event.getThrowableProxy()));
    String text = message + "\n" + trace;
    return switch (format) {
      case LEGACY ->
          "%s:%s %s %s %s\n%s"
              .formatted(
                  pid,
                  role.get(),
                  time,
                  Severity.of(event).sign,
                  event.getLoggerName().equals(Banner.class.getName()) ? message : oneLine(message),
                  trace.isEmpty() ? "" : withoutControls(trace).indent(TRACE_INDENT));
      case LOGFMT -> structured(LOGFMT, time, Severity.of(event), text);
      case JSON -> structured(JSON, time, Severity.of(event), text);
    };
  }

  /** A message may quote a client or another server, whose text must not begin a line. */
  private static String oneLine(String message) {
    return withoutControls(message).replace("\n", "\\n");
  }

  /** Escapes as JSON does. */
  private static String withoutControls(String text) {
    return CONTROL
        .matcher(text.replace("\r", "\\r"))
        .replaceAll(control -> "\\\\u%04x".formatted((int) control.group().charAt(0)));
  }

  /** Formats a logfmt or JSON entry as one line. Any stack trace is escaped into the message. */
  private String structured(String pattern, String time, Severity severity, String text) {
    String roleName =
        switch (role.get()) {
          case "M" -> "primary";
          case "S" -> "replica";
          default -> "sentinel";
        };
    return pattern.formatted(
        pid,
        roleName,
        time,
        severity.label,
        withoutControls(JsonEscapeUtil.jsonEscapeString(text.strip())));
  }

  private enum Severity {
    DEBUG(".", "debug"),
    NOTICE("*", "notice"),
    WARNING("#", "warning");

    final String sign;
    final String label;

    Severity(String sign, String label) {
      this.sign = sign;
      this.label = label;
    }

    static Severity of(ILoggingEvent event) {
      if (event.getLevel().isGreaterOrEqual(Level.WARN)) {
        return WARNING;
      }
      return event.getLevel().isGreaterOrEqual(Level.INFO) ? NOTICE : DEBUG;
    }
  }
}
