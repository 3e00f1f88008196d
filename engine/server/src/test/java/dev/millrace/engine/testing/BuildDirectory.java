package dev.millrace.engine.testing;

import java.nio.file.Path;

/**
 * The Maven build directory of the module under test. It is normally {@code target}, but a build
 * with {@code -Pchecked} uses a separate directory.
 */
public final class BuildDirectory {
  /** The build directory, relative to the module's root. */
  public static final Path PATH = Path.of(System.getProperty("millrace.build.directory", "target"));

  private BuildDirectory() {}
}
