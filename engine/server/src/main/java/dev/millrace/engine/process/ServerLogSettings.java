package dev.millrace.engine.process;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.keyspace.UserData;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;

/**
 * Applies {@code logfile} and {@code loglevel}, unless an embedding application or a custom Logback
 * configuration controls logging. In those cases no Logback class is loaded, because an embedding
 * application may not have Logback.
 *
 * <p>Threads: the thread that starts the server, then the executor.
 */
final class ServerLogSettings {
  private static volatile boolean enabled;

  private ServerLogSettings() {}

  /** Enables these settings. Called when {@link StandardOutputLog} has configured logging. */
  static void enable() {
    enabled = true;
  }

  /**
   * Applies the logging directives, now and whenever they change.
   *
   * @throws IOException if the log file cannot be written
   */
  static void apply(Config config) throws IOException {
    if (!enabled) {
      return;
    }
    role(config.mode(), () -> false);
    StandardOutputLog.setLevel(config.server.loglevel.value());
    config.server.loglevel.onChange(
        () -> StandardOutputLog.setLevel(config.server.loglevel.value()));
    Runnable format =
        () ->
            ServerLogLayout.format(
                config.server.logFormat.value(), config.server.logTimestampFormat.value());
    format.run();
    config.server.logFormat.onChange(format::run);
    config.server.logTimestampFormat.onChange(format::run);
    Runnable _ = UserData.follow(config.server.hideUserDataFromLog::value);
    if (config.server.logfile.isSet()) {
      Path file = config.persistence.directory().resolve(config.server.logfile.value());
      try {
        StandardOutputLog.moveTo(file);
      } catch (IOException e) {
        throw new IOException("Can't open the log file: " + FileErrors.of(e), e);
      }
    }
  }

  /** Sets the source of the role shown in each log line. */
  static void role(Mode mode, BooleanSupplier isReplica) {
    if (enabled) {
      ServerLogLayout.role(
          mode.hasDataset() ? () -> isReplica.getAsBoolean() ? "S" : "M" : () -> "X");
    }
  }
}
