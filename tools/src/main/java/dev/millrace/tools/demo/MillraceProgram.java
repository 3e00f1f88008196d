package dev.millrace.tools.demo;

import dev.millrace.engine.server.MillraceServer;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds the command line that starts a Millrace server as a child process. The child uses the same
 * JVM, JVM flags and class path as this process. It also gets the flags that the launcher script
 * sets for servers.
 */
final class MillraceProgram {
  private MillraceProgram() {}

  /**
   * Builds the command line.
   *
   * @param prefix a wrapper command with its arguments; empty for none
   * @param directives {@code redis.conf} directives, as {@code --name value}
   */
  static List<String> of(List<String> prefix, List<String> directives) {
    List<String> command = new ArrayList<>(prefix);
    command.add(Path.of(System.getProperty("java.home", ""), "bin", "java").toString());
    for (String flag : ManagementFactory.getRuntimeMXBean().getInputArguments()) {
      boolean parentOnly =
          flag.startsWith("-Xm")
              || flag.startsWith("-Xshare")
              || flag.startsWith("-agent")
              || flag.startsWith("-java");
      if (!parentOnly) {
        command.add(flag);
      }
    }
    command.add("-cp");
    command.add(System.getProperty("java.class.path", ""));
    // The launcher script passes us a file with the server's JVM flags. Add it after the inherited
    // flags and class path, so that it overrides them.
    String flagsFile = System.getProperty("millrace.server.flags", "");
    if (!flagsFile.isEmpty()) {
      command.add("@" + flagsFile);
    }
    Path aotCache = Path.of(System.getProperty("millrace.server.cache", ""));
    if (Files.isRegularFile(aotCache)) {
      // Use the AOT cache from the build, as the launcher does.
      command.addAll(List.of("-XX:AOTCache=" + aotCache, "-Xlog:aot=off", "-Xlog:cds=off"));
    }
    command.add(MillraceServer.class.getName());
    command.addAll(directives);
    return command;
  }
}
