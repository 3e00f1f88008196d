package dev.millrace.engine.process;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Release;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The startup banner in the server log: an ASCII logo on a terminal or with {@code
 * always-show-logo}, otherwise one line. The logo shows the port and PID as redis-server does, for
 * scripts that parse it.
 */
final class Banner {
  private static final Logger LOG = LoggerFactory.getLogger(Banner.class);

  private Banner() {}

  static void log(Config config) {
    long plain = config.network.port.value();
    long port = plain != 0 ? plain : config.tls.port.value();
    // The launcher sets this property when it runs on a terminal. Detecting a terminal in Java
    // would slow startup noticeably.
    boolean isTerminal = Boolean.getBoolean("millrace.terminal") && !config.server.logfile.isSet();
    if (isTerminal || config.server.alwaysShowLogo.value()) {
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
