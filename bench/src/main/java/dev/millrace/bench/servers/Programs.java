package dev.millrace.bench.servers;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** Runs short-lived programs. */
public final class Programs {
  private static final int ERROR_CHARS_SHOWN = 3000;

  private Programs() {}

  /** Returns what the program has printed. Throws with the end of it if the program fails. */
  public static String output(ProcessBuilder program) throws IOException {
    Process process = program.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.onExit().join().exitValue() != 0) {
      String end = output.substring(Math.max(0, output.length() - ERROR_CHARS_SHOWN));
      throw new IOException(String.join(" ", program.command()) + " failed: " + end);
    }
    return output.strip();
  }
}
