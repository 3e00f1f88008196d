package dev.millrace.bench.servers;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Compiles C files that are resources of this module.
 *
 * @param program the compiler, such as {@code cc}
 * @param purpose completes the sentence "a C compiler is required to"
 * @param packages the Debian packages that the sources need
 */
public record CCompiler(String program, String purpose, String packages) {
  /**
   * Copies the C sources into the output file's directory, and compiles them.
   *
   * @param owner a class whose package contains the sources as resources
   */
  public void compile(Class<?> owner, List<String> files, Path output, List<String> options)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(program, "-O2", "-o", output.toString()));
    for (String file : files) {
      Path copy = output.resolveSibling(file);
      try (InputStream text = owner.getResourceAsStream(file)) {
        Files.copy(Objects.requireNonNull(text, file), copy);
      }
      if (file.endsWith(".c")) {
        command.add(copy.toString());
      }
    }
    command.addAll(options);
    try {
      Programs.output(new ProcessBuilder(command));
    } catch (IOException e) {
      String advice = " (Debian: apt-get install " + packages + "): ";
      throw new IOException("a C compiler is required to " + purpose + advice + e.getMessage(), e);
    }
  }
}
