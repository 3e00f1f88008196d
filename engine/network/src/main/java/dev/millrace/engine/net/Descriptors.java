package dev.millrace.engine.net;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the process's file descriptor usage. Thread-safe. */
public final class Descriptors {
  private static final Logger LOG = LoggerFactory.getLogger(Descriptors.class);

  private Descriptors() {}

  /** How many more descriptors this process may open; effectively unlimited if unknown. */
  public static long spare() {
    try (Stream<Path> open = Files.list(Path.of("/proc/self/fd"))) {
      for (String line : Files.readAllLines(Path.of("/proc/self/limits"))) {
        if (line.startsWith("Max open files")) {
          return Long.parseLong(line.substring("Max open files".length()).trim().split(" ")[0])
              - open.count();
        }
      }
    } catch (IOException | NumberFormatException e) {
      LOG.info("Unable to obtain the current open files limit: {}", e.getMessage());
    }
    return Integer.MAX_VALUE;
  }
}
