package dev.millrace.engine.tls;

import dev.millrace.engine.config.TextDirective;
import dev.millrace.engine.config.TlsSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Detects a replaced certificate or key: two instances are equal if no file has changed. Symbolic
 * links are followed, because Kubernetes renews a secret by switching a link.
 *
 * @param attributes of each file that exists
 */
public record FileVersions(Map<Path, Map<String, Object>> attributes) {
  /**
   * Reads the attributes of the configured TLS files. Relative paths are resolved against {@code
   * directory}.
   */
  public static FileVersions of(TlsSettings settings, Path directory) {
    Map<Path, Map<String, Object>> attributes = new HashMap<>();
    for (TextDirective name :
        List.of(
            settings.certFile,
            settings.keyFile,
            settings.clientCertFile,
            settings.clientKeyFile,
            settings.caCertFile,
            settings.caCertDir)) {
      if (name.isSet()) {
        filesAt(directory.resolve(name.value())).forEach(file -> add(file, attributes));
      }
    }
    return new FileVersions(attributes);
  }

  private static List<Path> filesAt(Path path) {
    try (Stream<Path> entries = Files.list(path)) {
      return entries.toList();
    } catch (IOException | UncheckedIOException notADirectory) {
      return List.of(path);
    }
  }

  private static void add(Path file, Map<Path, Map<String, Object>> attributes) {
    try {
      // Include ctime, because overwriting a file with `cp -p` can leave its mtime unchanged.
      attributes.put(file, Files.readAttributes(file, "unix:fileKey,ctime,lastModifiedTime,size"));
    } catch (IOException missing) {
      // Leave a missing file out of the map. The map then differs from the previous one, which
      // triggers a reload, and the reload reports the error.
    }
  }
}
