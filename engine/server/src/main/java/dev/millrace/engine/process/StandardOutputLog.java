package dev.millrace.engine.process;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.core.spi.ContextAwareBase;
import dev.millrace.engine.config.ServerSettings.LogLevel;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The default Logback configuration of a standalone Millrace process, unless {@code
 * -Dlogback.configurationFile} is set. It logs to standard output, as Redis does without {@code
 * logfile}, and limits libraries to warnings. It is written in Java because parsing XML would add
 * 100 ms to each startup.
 *
 * <p>Logback also discovers this class in applications that embed Millrace. In such an application
 * the class defers to the next configurator.
 */
public final class StandardOutputLog extends ContextAwareBase implements Configurator {
  private static final Duration WRITE_PATIENCE = Duration.ofSeconds(1);

  @Override
  public ExecutionStatus configure(LoggerContext context) {
    if (!Boolean.getBoolean(OwnProcess.OWN_PROCESS)
        || System.getProperty("logback.configurationFile") != null) {
      return ExecutionStatus.INVOKE_NEXT_IF_ANY;
    }
    boolean quiet = Boolean.getBoolean(OwnProcess.QUIET);
    context.getLogger("dev.millrace").setLevel(quiet ? Level.ERROR : Level.INFO);
    // Hide Netty's TLS warnings. It warns whenever a client disconnects before the server has sent
    // its close_notify alert.
    context.getLogger("io.netty.handler.ssl").setLevel(Level.ERROR);
    // Silence the S3 client, which could print lines of a credentials file to standard output.
    context.getLogger("software.amazon").setLevel(Level.OFF);
    context.getLogger("org.apache.hc").setLevel(Level.OFF);
    RepeatedWarnings raft = new RepeatedWarnings("org.apache.ratis", System::nanoTime);
    raft.start();
    context.addTurboFilter(raft);
    SilentThreads silent = new SilentThreads();
    silent.start();
    context.addTurboFilter(silent);
    ch.qos.logback.classic.Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    root.setLevel(Level.WARN);
    writeTo(context, StandardOutputLog::print);
    ServerLogSettings.enable();
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }

  /** Applies {@code loglevel}. */
  static void setLevel(LogLevel level) {
    context()
        .getLogger("dev.millrace")
        .setLevel(
            switch (level) {
              case DEBUG, VERBOSE -> Level.DEBUG;
              case NOTICE -> Level.INFO;
              case WARNING -> Level.WARN;
              case NOTHING -> Level.OFF;
            });
  }

  /**
   * Redirects the server log to {@code logfile}.
   *
   * @throws IOException if the file cannot be written
   */
  static void moveTo(Path file) throws IOException {
    // As in redis-server, the file is reopened for each line, so logrotate can move it.
    ServerLogWriter.Destination append =
        text -> Files.writeString(file, text, StandardCharsets.UTF_8, CREATE, APPEND);
    append.write("");
    writeTo(context(), append);
  }

  private static void print(String text) {
    System.out.writeBytes(text.getBytes(StandardCharsets.UTF_8));
    System.out.flush();
  }

  private static void writeTo(LoggerContext context, ServerLogWriter.Destination destination) {
    ServerLogWriter appender = new ServerLogWriter(destination, WRITE_PATIENCE);
    appender.setContext(context);
    appender.start();
    ch.qos.logback.classic.Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    root.detachAndStopAllAppenders();
    root.addAppender(appender);
  }

  private static LoggerContext context() {
    return (LoggerContext) LoggerFactory.getILoggerFactory();
  }
}
