package dev.millrace.tools.demo;

import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Option;

/** Where a demo has its files, as its command line says. */
final class DemoPlace {
  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description =
          "Where to create the temporary directory (default: the system's temporary directory).")
  private Path parent = Path.of(System.getProperty("java.io.tmpdir", "/tmp"));

  @Option(names = "--keep", description = "Keep the files, for use with `aof inspect`.")
  private boolean keep;

  /** Whether the files stay. */
  boolean isKept() {
    return keep;
  }

  /**
   * Makes the directory.
   *
   * @throws IOException also when there is no room for so much
   */
  DemoDirectory open(long neededBytes) throws IOException {
    long room = parent.toFile().getUsableSpace();
    if (room < neededBytes) {
      throw new IOException(
          parent
              + " has "
              + room / 1_000_000
              + " MB free, but the demo needs "
              + neededBytes / 1_000_000
              + " MB: choose another directory with --dir, or smaller sizes");
    }
    return new DemoDirectory(parent, keep);
  }
}
