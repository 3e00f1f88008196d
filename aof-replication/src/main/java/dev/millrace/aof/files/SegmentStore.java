package dev.millrace.aof.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An AOF directory. All disk access in this module goes through this interface, so that tests can
 * inject faults and power cuts. Names are plain file names within the directory. Thread-safe.
 * Changes not made durable by {@link #sync} or {@link #syncDirectory} may be lost in a power cut,
 * in any order.
 */
public interface SegmentStore {
  /** Names of all regular files, in no particular order. */
  List<String> list() throws IOException;

  /** True when a file of this name exists. */
  boolean exists(String name) throws IOException;

  /**
   * Returns the metadata that shows whether a file has changed, or null if the file does not exist.
   * Does not read the content.
   */
  @Nullable FileStamp stamp(String name) throws IOException;

  /** Creates an empty file and opens it for reading and writing; fails when it exists. */
  SegmentFile create(String name) throws IOException;

  /** Opens an existing file for reading and writing. */
  SegmentFile open(String name) throws IOException;

  /** Opens an existing file for reading. The handle stays readable if the file is later deleted. */
  SegmentFile openToRead(String name) throws IOException;

  /** Renames atomically, replacing any existing file {@code to}. */
  void rename(String from, String to) throws IOException;

  /** Deletes a file; nothing happens when it does not exist. */
  void delete(String name) throws IOException;

  /** Fsyncs one file's content and length. */
  void sync(String name) throws IOException;

  /** Fsyncs the directory, making creations, renames and deletions durable. */
  void syncDirectory() throws IOException;

  /** Free space on the volume, in bytes. */
  long usableBytes() throws IOException;

  /** See {@link Volume#freeInodes}. */
  default long freeInodes() {
    return Long.MAX_VALUE;
  }

  /** See {@link Volume#pageCacheId}. */
  default String pageCacheId() {
    return "";
  }

  /** The directory's path on the real file system; the ledger is in a subdirectory. */
  Path directory();

  /** A path through which an existing file can be opened outside this store. */
  default Path path(String name) throws IOException {
    return directory().resolve(name);
  }

  /** Releases process-local resources, such as in-memory files. */
  default void close() throws IOException {}

  /** Whether the files are in memory and therefore lost on restart. */
  default boolean isInMemory() {
    return false;
  }
}
