package dev.millrace.engine.process;

import dev.millrace.aof.FileTrouble;
import dev.millrace.engine.config.Config;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file that {@code pidfile} names: there while the server serves. As with Redis, one that
 * cannot be written keeps nobody from serving.
 */
final class PidFile {
  private static final Logger LOG = LoggerFactory.getLogger(PidFile.class);

  private PidFile() {}

  static void write(Config config) {
    if (config.server.pidfile.isSet()) {
      try {
        Files.writeString(path(config), ProcessHandle.current().pid() + "\n");
      } catch (IOException e) {
        LOG.warn("Failed to write PID file: {}", FileTrouble.of(e));
      }
    }
  }

  static void delete(Config config) throws IOException {
    // Who was started in this one's place may have written it anew.
    if (config.server.pidfile.isSet() && holdsOurs(path(config))) {
      Files.delete(path(config));
    }
  }

  private static boolean holdsOurs(Path file) throws IOException {
    return Files.exists(file)
        && Files.readString(file).strip().equals(Long.toString(ProcessHandle.current().pid()));
  }

  private static Path path(Config config) {
    return config.persistence.directory().resolve(config.server.pidfile.value());
  }
}
