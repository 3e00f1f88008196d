package dev.millrace.engine.config;

import dev.millrace.engine.glob.GlobPattern;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.ArrayList;
import java.util.List;

/**
 * The files that an {@code include} names: one, or those that fit a pattern, whose stars may stand
 * in names of folders too. A name that begins with a dot fits only a pattern that does.
 */
final class IncludePattern {
  private IncludePattern() {}

  /** The files that fit, in the order of their names; a plain path is itself, whether it exists. */
  static List<Path> files(String pattern) throws IOException {
    if (!GlobPattern.isPattern(pattern)) {
      return List.of(Path.of(pattern));
    }
    Path path = Path.of(pattern);
    Path root = path.getRoot();
    List<Path> found = List.of(root == null ? Path.of("") : root);
    for (Path part : path) {
      List<Path> next = new ArrayList<>();
      for (Path folder : found) {
        if (GlobPattern.isPattern(part.toString())) {
          next.addAll(fitting(folder, part.toString()));
        } else if (Files.exists(folder.resolve(part))) {
          next.add(folder.resolve(part));
        }
      }
      found = next;
    }
    return found;
  }

  private static List<Path> fitting(Path folder, String pattern) throws IOException {
    PathMatcher glob = matcher(pattern);
    List<Path> found = new ArrayList<>();
    try (DirectoryStream<Path> all = Files.newDirectoryStream(folder)) {
      for (Path each : all) {
        Path name = each.getFileName();
        if (name.toString().startsWith(".") == pattern.startsWith(".") && glob.matches(name)) {
          found.add(folder.resolve(name));
        }
      }
    } catch (NoSuchFileException | NotDirectoryException nothingFits) {
      return found;
    }
    found.sort(null);
    return found;
  }

  /** Java's own patterns have braces too, which mean nothing in a shell's name for files. */
  private static PathMatcher matcher(String pattern) {
    String plain = pattern.replace("{", "\\{").replace("}", "\\}").replace("[^", "[!");
    return FileSystems.getDefault().getPathMatcher("glob:" + plain);
  }
}
