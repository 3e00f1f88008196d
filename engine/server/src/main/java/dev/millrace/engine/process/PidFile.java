package dev.millrace.engine.process;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.config.Config;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the {@code pidfile} at startup and deletes it at shutdown. As in Redis, a failure to write
 * it does not stop the server. If the file names another running process, it is written only after
 * that process exits. Overwriting it earlier would make an init script stop the wrong server.
 */
final class PidFile {
  private static final Logger LOG = LoggerFactory.getLogger(PidFile.class);

  private PidFile() {}

  static void write(Config config) {
    if (config.server.pidfile.isSet()) {
      write(path(config));
    }
  }

  static void write(Path file) {
    try {
      Optional<ProcessHandle> owner = owner(file);
      if (owner.isEmpty()) {
        Files.writeString(file, ProcessHandle.current().pid() + "\n");
        return;
      }
      LOG.warn(
          "The PID file {} belongs to the running process {} and is not replaced before that ends."
              + " Give each server its own pidfile.",
          file,
          owner.get().pid());
      Future<?> _ = owner.get().onExit().thenRun(() -> write(file));
    } catch (IOException e) {
      LOG.warn("Failed to write PID file: {}", FileErrors.of(e));
    }
  }

  /**
   * Returns the running process that the PID file names, if any. A process that started after the
   * file was written does not count, because it merely reuses the PID. Nor does a wrapper script
   * that started this server.
   */
  private static Optional<ProcessHandle> owner(Path file) throws IOException {
    if (!Files.isRegularFile(file)) {
      return Optional.empty();
    }
    String pid = Files.readString(file, StandardCharsets.ISO_8859_1).strip();
    if (!pid.matches("[1-9][0-9]{0,8}")) {
      return Optional.empty();
    }
    Instant written = Files.getLastModifiedTime(file).toInstant();
    return ProcessHandle.of(Long.parseLong(pid))
        .filter(process -> !isThisOrAnAncestor(process))
        // Ignore a zombie process, which is recognized by having no command line.
        .filter(process -> process.info().commandLine().isPresent())
        .filter(process -> process.info().startInstant().filter(written::isAfter).isPresent());
  }

  private static boolean isThisOrAnAncestor(ProcessHandle process) {
    return Stream.iterate(
            Optional.of(ProcessHandle.current()),
            Optional::isPresent,
            each -> each.flatMap(ProcessHandle::parent))
        .anyMatch(Optional.of(process)::equals);
  }

  static void delete(Config config) throws IOException {
    if (config.server.pidfile.isSet() && containsOwnPid(path(config))) {
      Files.delete(path(config));
    }
  }

  private static boolean containsOwnPid(Path file) throws IOException {
    return Files.exists(file)
        && Files.readString(file).strip().equals(Long.toString(ProcessHandle.current().pid()));
  }

  private static Path path(Config config) {
    return config.persistence.directory().resolve(config.server.pidfile.value());
  }
}
