package dev.millrace.engine.snapshot;

import java.io.IOException;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;

/** Creates and deletes snapshot files; tests inject failures here. Used by the snapshot thread. */
public interface SnapshotStore {
  /** Local files, with fsync. */
  SnapshotStore FILES = new SnapshotFiles(true);

  /** Local files without fsync, for snapshots that are read back immediately. */
  SnapshotStore UNSYNCED_FILES = new SnapshotFiles(false);

  /** A file being written. */
  interface Target extends WritableByteChannel {
    /** Fsyncs all written data. */
    void force() throws IOException;

    /** How much may be written between two fsyncs. */
    default long unsyncedBytesMax() {
      return 4 << 20;
    }
  }

  /** Creates or truncates the file. */
  Target create(Path path) throws IOException;

  /** Deletes the file if it exists. */
  void delete(Path path) throws IOException;
}
