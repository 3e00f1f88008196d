package dev.millrace.engine.process;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Release;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the log begins with: a drawing for people, when they look at a terminal or ask for it by
 * {@code always-show-logo}; else a line. Scripts find port and process ID in the drawing where
 * redis-server has them.
 */
final class Banner {
  private static final Logger LOG = LoggerFactory.getLogger(Banner.class);

  private Banner() {}

  static void log(Config config) {
    long plain = config.network.port.value();
    long port = plain != 0 ? plain : config.tls.port.value();
    // The launcher looks whether it is one: to ask Java costs a start more than all of this.
    boolean isSeen = Boolean.getBoolean("millrace.terminal") && !config.server.logfile.isSet();
    if (isSeen || config.server.alwaysShowLogo.value()) {
      LOG.info(
          """

                     .-'"|"'-.
                  .-'\\   |   /'-.         %s, compatible with Redis %s
                 /    \\  |  /    \\
                |------'.o.'------|       Running in %s mode
                 \\    /  |  \\    /        Port: %d
            ~~~~~ '-./   |   \\.-' ~~~~~   PID: %d
            ~~~~~~~~~'-._|_.-'~~~~~~~~~
          """
              .formatted(
                  Release.PRODUCT,
                  config.server.redisVersion.value().text(),
                  config.mode().word(),
                  port,
                  ProcessHandle.current().pid()));
    } else {
      LOG.info("Running mode={}, port={}.", config.mode().word(), port);
    }
  }
}
