package dev.millrace.aof.files;

import java.io.IOException;

/** A change on disk that can be repeated after it has thrown {@code DiskFullException}. */
@FunctionalInterface
public interface DiskStep {
  void run() throws IOException;
}
