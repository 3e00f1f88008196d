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
   * Passes the servers' JVM options to the demos in a flags file, as the launcher does.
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
