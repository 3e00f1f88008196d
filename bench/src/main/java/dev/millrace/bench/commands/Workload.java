package dev.millrace.bench.commands;

import java.io.IOException;
import java.util.Set;

/**
 * A benchmark workload, which becomes one row of the report.
 *
 * @param commands the lower-case names of the measured commands. Each is listed with and without
 *     its first argument, for example as {@code config|get} and {@code config}
 */
record Workload(Kind kind, String title, Set<String> commands, Opener opener) {
  /** The workload categories, in measurement order. */
  enum Kind {
    DATA("Commands on data"),
    MODULE("Types of modules, to a core command"),
    RESP3("Commands over RESP3"),
    TLS("Commands over TLS"),
    SCRIPT("Scripts and functions"),
    MONITOR("Commands of monitors and client libraries"),
    CONNECTIONS("Several connections, or one request at a time"),
    APPLICATION("Applications"),
    SERVICE("The change stream and the HTTP port"),
    CLUSTER("A cluster node"),
    TOOL("Tools, by wall time");

    private final String title;

    Kind(String title) {
      this.title = title;
    }

    String title() {
      return title;
    }

    /**
     * Whether these workloads run on the keys of {@code dataset.txt} rather than on an empty
     * server.
     */
    boolean usesDataset() {
      return this != CONNECTIONS && this != APPLICATION && this != SERVICE;
    }
  }

  /** Prepares the workload on one server. */
  @FunctionalInterface
  interface Opener {
    /**
     * Connects the workload's clients. {@code depth} is the pipeline depth, which unpipelined
     * workloads ignore.
     */
    Step open(Clients clients, int depth) throws IOException;
  }

  /** One iteration of the workload, which can be repeated indefinitely. */
  @FunctionalInterface
  interface Step {
    /** Returns the number of requests that were completed. */
    int run() throws IOException;
  }
}
