package dev.millrace.tools.demo;

import static java.util.stream.Collectors.joining;

import dev.millrace.engine.testing.LiveServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Makes the demo servers use the same AOT cache as other test servers. */
final class DemoAotCache {
  private DemoAotCache() {}

  /**
   * Makes the demos start their servers with the same JVM options as other test servers. Passes the
   * options in a flags file, as the launcher script does.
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
