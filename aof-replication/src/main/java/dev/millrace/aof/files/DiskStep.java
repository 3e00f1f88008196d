package dev.millrace.aof.files;

import java.io.IOException;

/** A disk operation that can be retried after it has thrown {@code DiskFullException}. */
@FunctionalInterface
public interface DiskStep {
  void run() throws IOException;
}
