package dev.millrace.tools.demo;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A stock redis-server.
 *
 * @param path the executable
 * @param version the reported version, for example {@code 7.0.15}
 */
record StockRedis(Path path, String version) {
  private static final Pattern VERSION = Pattern.compile("\\bv=(\\S+)");

  /** Asks the program for its version. */
  static StockRedis at(Path program) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(program.toString(), "--version").redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    process.waitFor();
    Matcher version = VERSION.matcher(output);
    if (!version.find()) {
      throw new IOException(program + " is not a redis-server; it printed: " + output.strip());
    }
    return new StockRedis(program, version.group(1));
  }
}
