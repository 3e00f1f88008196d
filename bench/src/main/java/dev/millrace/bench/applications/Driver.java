package dev.millrace.bench.applications;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;

/**
 * A process that runs an application on request. For each line {@code PORT MILLIS}, it starts
 * operations on that server for that long, awaits and checks their results, and prints their
 * number. One process serves all servers, so that its own code is equally warm for each.
 *
 * <p>Owned by: the benchmark's main thread.
 */
public final class Driver implements Closeable {
  private static final Duration OVERRUN_MAX = Duration.ofMinutes(2);

  private final ShellJob job;

  Driver(ShellJob job) {
    this.job = job;
  }

  /**
   * Returns the number of operations, which is at least one. The first run on a port also starts
   * the application's workers and connections.
   */
  public int run(int port, Duration duration) throws IOException {
    String reply = job.call(port + " " + duration.toMillis(), duration.plus(OVERRUN_MAX));
    if (!reply.matches("[1-9][0-9]*")) {
      throw job.failure("printed '" + reply + "' instead of a number of operations");
    }
    return Integer.parseInt(reply);
  }

  @Override
  public void close() {
    job.close();
  }
}
