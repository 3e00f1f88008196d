package dev.millrace.engine.testing;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The result of running an external program.
 *
 * @param status the exit status
 * @param output stdout and stderr combined
 */
public record Program(int status, String output) {
  private static final int SECONDS_MAX = 180;

  /**
   * Runs a command in a directory.
   *
   * @throws IllegalStateException when it cannot be started, or does not end in three minutes
   */
  public static Program run(Path directory, String... command) {
    try {
      Path output = Files.createTempFile("program-", ".out");
      try {
        Process process =
            new ProcessBuilder(List.of(command))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectInput(new File("/dev/null"))
                .redirectOutput(output.toFile())
                .start();
        if (!process.waitFor(SECONDS_MAX, TimeUnit.SECONDS)) {
          process.destroyForcibly().waitFor();
          throw new IllegalStateException(
              List.of(command) + " does not end:\n" + Files.readString(output));
        }
        return new Program(
            process.exitValue(), Files.readString(output, StandardCharsets.ISO_8859_1));
      } finally {
        Files.delete(output);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }

  /** Returns the output, or throws if the exit status is non-zero. */
  public String outputOfSuccess() {
    if (status != 0) {
      throw new IllegalStateException("the program ended with " + status + ":\n" + output);
    }
    return output;
  }

  /**
   * Finds an executable on the PATH.
   *
   * @throws IllegalStateException with installation instructions, if it is missing
   */
  public static Path require(String executable) {
    Path path = find(executable);
    if (path == null) {
      throw new IllegalStateException(
          executable + " is missing: config/test-programs installs what the tests need");
    }
    return path;
  }

  private static @Nullable Path find(String executable) {
    for (String directory : System.getenv().getOrDefault("PATH", "/usr/bin").split(":")) {
      Path path = Path.of(directory, executable);
      if (Files.isExecutable(path)) {
        return path;
      }
    }
    return null;
  }
}
