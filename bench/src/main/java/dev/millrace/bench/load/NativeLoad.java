package dev.millrace.bench.load;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A running process of {@code load.c}, whose connections stay open between runs.
 *
 * <p>Owned by: the thread that started it.
 */
final class NativeLoad implements Load {
  private static final String READY = "ready ";
  private static final Pattern RESULT = Pattern.compile("[0-9]+( [0-9]+){4}");
  private static final double NANOS_PER_MILLI = 1e6;

  private final Process process;
  private final BufferedReader results;
  private final Writer orders;
  private final String io;

  NativeLoad(List<String> command) throws IOException {
    process = new ProcessBuilder(command).redirectErrorStream(true).start();
    results = process.inputReader(StandardCharsets.ISO_8859_1);
    orders = process.outputWriter(StandardCharsets.ISO_8859_1);
    io = nextLine(Pattern.compile(READY + ".*")).substring(READY.length());
  }

  @Override
  public Run run(long nanosMax, long requestsMax) throws IOException {
    orders.write(nanosMax + " " + requestsMax + "\n");
    orders.flush();
    String[] fields = nextLine(RESULT).split(" ", -1);
    return new Run(
        Long.parseLong(fields[0]),
        Long.parseLong(fields[1]),
        Long.parseLong(fields[2]),
        Long.parseLong(fields[3]) / NANOS_PER_MILLI,
        Long.parseLong(fields[4]) / NANOS_PER_MILLI);
  }

  /** Any other line is the generator's reason for exiting. */
  private String nextLine(Pattern expected) throws IOException {
    String line = results.readLine();
    if (line == null || !expected.matcher(line).matches()) {
      throw new IOException(line == null ? "the load generator was killed" : line);
    }
    return line;
  }

  @Override
  public String title() {
    return io;
  }

  @Override
  public void close() throws IOException {
    orders.close();
    process.onExit().join();
  }
}
