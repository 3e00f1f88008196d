package dev.millrace.tools.demo;

import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Option;

/** The command-line options for a demo's directory. */
final class DemoDirectoryOptions {
  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description =
          "Where to create the temporary directory (default: the system's temporary directory).")
  private Path parent = Path.of(System.getProperty("java.io.tmpdir", "/tmp"));

  @Option(names = "--keep", description = "Keep the files, for use with `aof inspect`.")
  private boolean keep;

  /** Whether the files are kept after the demo. */
  boolean isKept() {
    return keep;
  }

  /**
   * Creates the directory.
   *
   * @throws IOException on an I/O error, or if there is too little free space
   */
  DemoDirectory open(long neededBytes) throws IOException {
    long freeBytes = parent.toFile().getUsableSpace();
    if (freeBytes < neededBytes) {
      throw new IOException(
          parent
              + " has "
              + freeBytes / 1_000_000
              + " MB free, but the demo needs "
              + neededBytes / 1_000_000
              + " MB: choose another directory with --dir, or smaller sizes");
    }
    return new DemoDirectory(parent, keep);
  }
}
