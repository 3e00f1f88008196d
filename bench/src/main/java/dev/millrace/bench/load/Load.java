package dev.millrace.bench.load;

import java.io.IOException;

/** A set of clients that generate load on one server, one run at a time. */
public interface Load extends AutoCloseable {
  /**
   * Sends requests until it reaches the time limit or the request limit, and then waits for the
   * last reply.
   */
  Run run(long nanosMax, long requestsMax) throws IOException, InterruptedException;

  /** The name of the generator, for the report. */
  String title();

  @Override
  void close() throws IOException;
}
