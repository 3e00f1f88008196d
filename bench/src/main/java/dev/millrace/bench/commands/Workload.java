package dev.millrace.bench.commands;

import java.io.IOException;
import java.util.Set;

/**
 * One row of the report.
 *
 * @param commands the commands measured, in lower case: each name, and each name with its first
 *     argument as in {@code config|get}
 */
record Workload(Kind kind, String title, Set<String> commands, Opener opener) {
  /** The tables of the report, in the order in which they are measured. */
  enum Kind {
    DATA("Commands on data"),
    SCRIPT("Scripts and functions"),
    MONITOR("Commands of monitors and client libraries"),
    CONNECTIONS("Several connections, or one request at a time"),
    APPLICATION("Applications"),
    CLUSTER("A cluster node");

    private final String title;

    Kind(String title) {
      this.title = title;
    }

    String title() {
      return title;
    }

    /** Whether its workloads run on the keys of {@code dataset.txt}, and not on an empty server. */
    boolean usesDataset() {
      return this != CONNECTIONS && this != APPLICATION;
    }
  }

  /** Prepares the workload on one server. */
  @FunctionalInterface
  interface Opener {
    /** Only pipelines use {@code depth}, the number of requests that are sent at once. */
    Step open(Clients clients, int depth) throws IOException;
  }

  /** One iteration of the workload, which can be repeated indefinitely. */
  @FunctionalInterface
  interface Step {
    /** Returns the number of requests that were completed. */
    int run() throws IOException;
  }
}
