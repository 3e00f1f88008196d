package dev.millrace.bench.comparison;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Closes its resources in reverse order, as nested {@code try} statements would.
 *
 * <p>Owned by: the benchmark's main thread.
 */
public final class Resources implements Closeable {
  private final Deque<Closeable> open = new ArrayDeque<>();

  public <T extends Closeable> T add(T resource) {
    open.push(resource);
    return resource;
  }

  @Override
  public void close() throws IOException {
    if (!open.isEmpty()) {
      try (Closeable _ = this) {
        open.pop().close();
      }
    }
  }
}
