package dev.millrace.tools.demo;

import dev.millrace.engine.server.MillraceServer;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds the command line of a Millrace child process from this process's JVM, flags and class
 * path, plus the launcher's server flags.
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
      boolean mine =
          flag.startsWith("-Xm")
              || flag.startsWith("-Xshare")
              || flag.startsWith("-agent")
              || flag.startsWith("-java");
      if (!mine) {
        command.add(flag);
      }
    }
    command.add("-cp");
    command.add(System.getProperty("java.class.path", ""));
    // The flags in this file override the earlier ones, including the class path.
    String more = System.getProperty("millrace.server.flags", "");
    if (!more.isEmpty()) {
      command.add("@" + more);
    }
    Path kept = Path.of(System.getProperty("millrace.server.cache", ""));
    if (Files.isRegularFile(kept)) {
      // Use the AOT cache from the build, as the launcher does.
      command.addAll(List.of("-XX:AOTCache=" + kept, "-Xlog:aot=off", "-Xlog:cds=off"));
    }
    command.add(MillraceServer.class.getName());
    command.addAll(directives);
    return command;
  }
}
