package dev.millrace.engine.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Finds the cgroups whose limits apply to this process. */
final class Cgroups {
  private Cgroups() {}

  /**
   * The directories of this process's cgroup and its ancestors. In a container the cgroup may be
   * mounted as the root, and the directories of its path are then missing.
   *
   * @param controller of cgroup v1; empty for v2
   */
  static Stream<Path> ownAndAncestors(Path root, String controller) {
    Path top = root.resolve("sys/fs/cgroup/" + controller);
    return Stream.iterate(
        top.resolve(own(root, controller)), path -> path.startsWith(top), Path::getParent);
  }

  private static String own(Path root, String controller) {
    try {
      for (String line : Files.readAllLines(root.resolve("proc/self/cgroup"))) {
        String[] fields = line.split(":", 3);
        if (fields.length == 3 && List.of(fields[1].split(",")).contains(controller)) {
          return fields[2].substring(1);
        }
      }
    } catch (IOException e) {
      // Fall back to the root cgroup.
    }
    return "";
  }
}
