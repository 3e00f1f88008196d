package dev.millrace.bench.load;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A running process of {@code load.c}, whose connections stay open between runs.
 *
 * <p>Owned by: the thread that started it.
 */
public final class NativeLoad implements Load {
  private static final String READY = "ready ";
  private static final Pattern RESULT = Pattern.compile("[0-9]+( [0-9]+){8}");

  private final Process process;
  private final BufferedReader results;
  private final Writer commands;
  private final String io;

  NativeLoad(List<String> command) throws IOException {
    process = new ProcessBuilder(command).redirectErrorStream(true).start();
    results = process.inputReader(StandardCharsets.ISO_8859_1);
    commands = process.outputWriter(StandardCharsets.ISO_8859_1);
    io = nextLine(Pattern.compile(READY + ".*")).substring(READY.length());
  }

  @Override
  public Run run(long nanosMax, long requestsMax) throws IOException {
    return execute("closed " + nanosMax + " " + requestsMax);
  }

  /**
   * Runs an open loop, which sends each request on schedule even if earlier ones are unanswered.
   * The schedule is a Poisson process, determined by the seed. Returns after the last reply.
   */
  public Run runAtRate(long nanos, double perSecond, int seed) throws IOException {
    return execute("open " + nanos + " " + perSecond + " " + seed);
  }

  private Run execute(String line) throws IOException {
    commands.write(line + "\n");
    commands.flush();
    long[] fields =
        Arrays.stream(nextLine(RESULT).split(" ", -1)).mapToLong(Long::parseLong).toArray();
    return new Run(fields[0], fields[1], fields[2], percentiles(fields, 3), percentiles(fields, 6));
  }

  private static Run.Percentiles percentiles(long[] nanos, int first) {
    return new Run.Percentiles(nanos[first] / 1e3, nanos[first + 1] / 1e3, nanos[first + 2] / 1e3);
  }

  /**
   * Reads the generator's next output line. A line that does not match the pattern is an error
   * message, and is thrown as an exception.
   */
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
    commands.close();
    process.onExit().join();
  }
}
