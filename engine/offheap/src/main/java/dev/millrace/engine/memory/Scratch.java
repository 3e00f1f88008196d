package dev.millrace.engine.memory;

/**
 * A scratch buffer for one command's intermediate results. It grows on demand, and {@link #done}
 * shrinks it if it has become large.
 *
 * <p>Owned by: executor thread.
 */
public final class Scratch implements AutoCloseable {
  private static final long BYTES_KEPT = 256 * 1024;
  private static final long BYTES_MIN = 4 * 1024;

  private Region region = new Region(BYTES_MIN);

  /** Returns the address of {@code bytes} uninitialized bytes, invalidating earlier addresses. */
  public long reserve(long bytes) {
    if (bytes > region.bytes()) {
      region = region.exchange(bytes);
    }
    return region.address();
  }

  /** Signals that the buffer is no longer in use. */
  public void done() {
    if (region.bytes() > BYTES_KEPT) {
      region = region.exchange(BYTES_MIN);
    }
  }

  @Override
  public void close() {
    region.close();
  }
}
