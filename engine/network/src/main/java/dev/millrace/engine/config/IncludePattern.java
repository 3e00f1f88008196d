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
 * Expands the path of an {@code include}. Wildcards may also appear in directory names. A name that
 * starts with a dot matches only a pattern that starts with a dot.
 */
public final class IncludePattern {
  private IncludePattern() {}

  /**
   * Returns the matching files, sorted by name. A path without wildcards is returned even if it
   * does not exist.
   */
  public static List<Path> files(String pattern) throws IOException {
    if (!GlobPattern.isPattern(pattern)) {
      return List.of(Path.of(pattern));
    }
    Path path = Path.of(pattern);
    Path root = path.getRoot();
    List<Path> found = List.of(root == null ? Path.of("") : root);
    for (Path part : path) {
      List<Path> next = new ArrayList<>();
      for (Path directory : found) {
        if (GlobPattern.isPattern(part.toString())) {
          next.addAll(matching(directory, part.toString()));
        } else if (Files.exists(directory.resolve(part))) {
          next.add(directory.resolve(part));
        }
      }
      found = next;
    }
    return found;
  }

  private static List<Path> matching(Path directory, String pattern) throws IOException {
    PathMatcher glob = matcher(pattern);
    List<Path> found = new ArrayList<>();
    try (DirectoryStream<Path> all = Files.newDirectoryStream(directory)) {
      for (Path each : all) {
        Path name = each.getFileName();
        if (name.toString().startsWith(".") == pattern.startsWith(".") && glob.matches(name)) {
          found.add(directory.resolve(name));
        }
      }
    } catch (NoSuchFileException | NotDirectoryException noMatch) {
      return found;
    }
    found.sort(null);
    return found;
  }

  /** Escapes braces, which are special in Java globs but not in POSIX globs. */
  private static PathMatcher matcher(String pattern) {
    String plain = pattern.replace("{", "\\{").replace("}", "\\}").replace("[^", "[!");
    return FileSystems.getDefault().getPathMatcher("glob:" + plain);
  }
}
