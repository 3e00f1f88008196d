package dev.millrace.engine.process;

import dev.millrace.aof.files.FileTrouble;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.keyspace.UserData;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;

/**
 * Puts {@code logfile} and {@code loglevel} into effect where the log is ours: an application that
 * has the server within it, or who gives Logback a configuration, decides about it alone. Loads no
 * class of Logback before it knows, for such an application may have none.
 *
 * <p>Threads: the one that starts the server, then the executor.
 */
final class ServerLogSettings {
  private static volatile boolean ours;

  private ServerLogSettings() {}

  /** The log is written by {@link StandardOutputLog}. */
  static void areInForce() {
    ours = true;
  }

  /**
   * From now on the log is what the settings say.
   *
   * @throws IOException when its file cannot be written
   */
  static void apply(Config config) throws IOException {
    if (!ours) {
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
    UserData.hideFromLog(config.server.hideUserDataFromLog.value());
    config.server.hideUserDataFromLog.onChange(
        () -> UserData.hideFromLog(config.server.hideUserDataFromLog.value()));
    if (config.server.logfile.isSet()) {
      Path file = config.persistence.directory().resolve(config.server.logfile.value());
      try {
        StandardOutputLog.moveTo(file);
      } catch (IOException e) {
        throw new IOException("Can't open the log file: " + FileTrouble.of(e), e);
      }
    }
  }

  /** Sets who tells whether this is a replica, which each line shows. */
  static void role(Mode mode, BooleanSupplier isReplica) {
    if (ours) {
      ServerLogLayout.role(
          mode.keepsData() ? () -> isReplica.getAsBoolean() ? "S" : "M" : () -> "X");
    }
  }
}
