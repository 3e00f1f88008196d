package dev.millrace.engine.testing;

import java.nio.file.Path;

/** The build directory of the module under test. Unchecked builds use a different directory. */
public final class BuildDirectory {
  /** Relative to the module. */
  public static final Path PATH = Path.of(System.getProperty("millrace.build.directory", "target"));

  private BuildDirectory() {}
}
