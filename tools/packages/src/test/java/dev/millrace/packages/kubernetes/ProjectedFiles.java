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
 * Exposes a ConfigMap or Secret as a directory of files, as the kubelet does. A file {@code foo} is
 * a symlink to {@code ..data/foo}, and {@code ..data} is a symlink to the directory with the
 * current contents. Replacing that one symlink updates all files atomically.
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
