package dev.millrace.packages.kubernetes;

import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Base64;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The volume directory of a ConfigMap or Secret, updated the way the kubelet does it. Each file is
 * a symlink through {@code ..data}. An update atomically points {@code ..data} at a new version of
 * all files.
 */
final class ProjectedFiles {
  private static final String DATA = "..data";

  private final Path directory;
  private Map<String, String> current = Map.of();
  private int version;

  ProjectedFiles(Path directory) {
    this.directory = directory;
  }

  /** Replaces the directory's contents with these Base64-encoded files. */
  void update(Map<String, String> files, int mode, @Nullable Long group) throws IOException {
    if (files.equals(current)) {
      return;
    }
    Path next = Files.createDirectory(directory.resolve(".." + ++version));
    for (Map.Entry<String, String> entry : files.entrySet()) {
      Path file =
          Files.write(next.resolve(entry.getKey()), Base64.getDecoder().decode(entry.getValue()));
      Files.setAttribute(file, "unix:mode", group == null ? mode : mode | 0440);
      Files.setAttribute(file, "unix:gid", group == null ? 0 : group.intValue());
    }
    Path link = Files.createSymbolicLink(directory.resolve("..data_tmp"), next.getFileName());
    Files.move(link, directory.resolve(DATA), StandardCopyOption.ATOMIC_MOVE);
    for (String name : files.keySet()) {
      if (!current.containsKey(name)) {
        Files.createSymbolicLink(directory.resolve(name), Path.of(DATA, name));
      }
    }
    for (String name : current.keySet()) {
      if (!files.containsKey(name)) {
        Files.delete(directory.resolve(name));
      }
    }
    if (version > 1) {
      ServerProcess.delete(directory.resolve(".." + (version - 1)));
    }
    current = files;
  }
}
