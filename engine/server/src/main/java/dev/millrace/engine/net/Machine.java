package dev.millrace.engine.net;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.StreamBounds;

/** A server's runtime environment, except for files, which use the file system of {@code dir}. */
public record Machine(
    Environment environment, Network network, ProcessMemory memory, StreamBounds bounds) {
  public static final Machine SYSTEM =
      new Machine(Environment.SYSTEM, Network.SYSTEM, ProcessMemory.SYSTEM, StreamBounds.DEFAULT);
}
