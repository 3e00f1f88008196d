package dev.millrace.engine.net;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.StreamBounds;

/**
 * A server's runtime environment: clocks, threads, network and memory. Files are not included; they
 * use the file system of the {@code dir} directive.
 */
public record Machine(
    Environment environment, Network network, ProcessMemory memory, StreamBounds bounds) {
  public static final Machine SYSTEM =
      new Machine(Environment.SYSTEM, Network.SYSTEM, ProcessMemory.SYSTEM, StreamBounds.DEFAULT);
}
