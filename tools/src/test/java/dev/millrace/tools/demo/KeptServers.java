package dev.millrace.tools.demo;

import static java.util.stream.Collectors.joining;

import dev.millrace.engine.testing.LiveServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Makes the demo servers use the same AOT cache as other test servers. */
final class KeptServers {
  private KeptServers() {}

  /**
   * Writes the JVM options of test servers to a flags file, and tells the demos to start their
   * servers with that file. The launcher script passes its options in the same way.
   *
   * @param directory the directory for the flags file
   */
  static void use(Path directory) throws IOException {
    String options =
        LiveServer.classPath().stream()
            .map(option -> '"' + option.replace("\\", "\\\\") + '"')
            .collect(joining("\n"));
    Path flags = Files.writeString(directory.resolve("server.flags"), options);
    System.setProperty("millrace.server.flags", flags.toString());
  }
}
