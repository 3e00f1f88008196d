package dev.millrace.aof.files;

import java.io.IOException;

/** One file in memory (memfd_create(2)), which can be sent like a file on disk. Any thread. */
public final class MemoryFile implements AutoCloseable {
  private static final String NAME = "base";

  private final MemoryFileStore store = new MemoryFileStore();

  /** Creates the file, and opens it for writing. */
  public SegmentFile create() throws IOException {
    return store.create(NAME);
  }

  /** Opens the file for reading. The handle stays readable after {@link #close}. */
  public SegmentFile open() throws IOException {
    return store.openToRead(NAME);
  }

  /** Frees the memory once all handles are closed. */
  @Override
  public void close() throws IOException {
    store.close();
  }
}
