package dev.millrace.aof.files;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The segment store for a server without persistence or a writable directory. Its files are in
 * memory (memfd_create(2)), have ordinary descriptors, and disappear with the process. Owned by: no
 * thread; thread-safe.
 */
public final class MemoryFileStore implements SegmentStore {
  // Halved so that callers can add to it without overflow.
  private static final long UNLIMITED_BYTES = Long.MAX_VALUE >> 1;

  // Guarded by this: one descriptor for each name.
  private final Map<String, Integer> descriptors = new HashMap<>();

  @Override
  public synchronized List<String> list() {
    return List.copyOf(descriptors.keySet());
  }

  @Override
  public synchronized boolean exists(String name) {
    return descriptors.containsKey(name);
  }

  @Override
  public synchronized SegmentFile create(String name) throws IOException {
    if (descriptors.containsKey(name)) {
      throw new FileAlreadyExistsException(name);
    }
    descriptors.put(name, Descriptors.openInMemory(name));
    return open(name);
  }

  /** No other process can modify these files, so the length suffices to detect changes. */
  @Override
  public synchronized @Nullable FileStamp stamp(String name) throws IOException {
    return exists(name) ? new FileStamp(Files.size(path(name)), name) : null;
  }

  private int descriptorOf(String name) throws IOException {
    Integer descriptor = descriptors.get(name);
    if (descriptor == null) {
      throw new NoSuchFileException(name);
    }
    return descriptor;
  }

  @Override
  public synchronized SegmentFile open(String name) throws IOException {
    // Duplicate the descriptor so that the handle survives deletion of the name.
    return new FileSegmentFile(name, Descriptors.duplicate(descriptorOf(name)));
  }

  @Override
  public SegmentFile openToRead(String name) throws IOException {
    return open(name);
  }

  @Override
  public synchronized void rename(String from, String to) throws IOException {
    int descriptor = descriptorOf(from);
    delete(to);
    descriptors.remove(from);
    descriptors.put(to, descriptor);
  }

  @Override
  public synchronized void delete(String name) throws IOException {
    Integer descriptor = descriptors.remove(name);
    if (descriptor != null) {
      Descriptors.close(descriptor);
    }
  }

  @Override
  public void sync(String name) {}

  @Override
  public void syncDirectory() {}

  @Override
  public long usableBytes() {
    return UNLIMITED_BYTES;
  }

  @Override
  public Path directory() {
    return Path.of("memory");
  }

  @Override
  public synchronized Path path(String name) throws IOException {
    return Descriptors.path(descriptorOf(name));
  }

  @Override
  public synchronized void close() throws IOException {
    for (String name : list()) {
      delete(name);
    }
  }

  @Override
  public boolean isInMemory() {
    return true;
  }
}
