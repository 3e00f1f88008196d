package dev.millrace.aof.core;

import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Describes a base snapshot (RDB file) on disk.
 *
 * @param offset replication offset of the snapshot
 * @param path location of the file
 * @param bytes length of the file
 */
public record BaseInfo(long offset, Path path, long bytes) {
  public static BaseInfo of(SegmentStore store, BaseName name, long bytes) throws IOException {
    return new BaseInfo(name.offset(), store.path(name.fileName()), bytes);
  }
}
