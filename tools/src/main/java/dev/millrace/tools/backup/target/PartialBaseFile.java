package dev.millrace.tools.backup.target;

import dev.millrace.aof.base.PartialBase;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.resync.BaseMismatchException;
import dev.millrace.aof.resync.BasePart;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The partially downloaded base snapshot of a backup directory. The file survives a broken
 * connection and a restart of the backup.
 *
 * <p>Owned by: one thread at a time.
 */
final class PartialBaseFile implements Closeable {
  private final Path directory;
  private @Nullable PartialBase partial;

  PartialBaseFile(Path directory) {
    this.directory = directory;
  }

  /**
   * Reopens the partial snapshot that an earlier run left, if any. The caller must hold the
   * directory's lock.
   */
  void restore() throws IOException {
    partial = PartialBase.findIn(FileSegmentStore.existing(directory));
  }

  @Nullable BasePart heldPart() {
    return partial != null && partial.isOpen() ? partial.part() : null;
  }

  /**
   * Receives the rest of a base snapshot, verifies the whole file, and moves it to {@code target}.
   *
   * @param start the position in the snapshot at which this transfer starts
   */
  void receive(NewBase.Dataset dataset, BasePart start, Path target) throws IOException {
    if (!start.isResumed()) {
      drop();
      partial = PartialBase.createIn(FileSegmentStore.withPrivateFiles(directory), start.base());
    }
    PartialBase file = partial;
    if (file == null || !start.equals(heldPart())) {
      throw new IOException("the partial base that the master resumes is no longer held");
    }
    try {
      dataset.writeTo(Channels.newOutputStream(file));
    } catch (BaseMismatchException e) {
      drop();
      throw e;
    }
    if (start.isResumed()) {
      file.verify(() -> {});
    }
    file.moveTo(target);
  }

  void drop() {
    if (partial != null) {
      partial.discard();
    }
  }

  /** Leaves the file for the next run. */
  @Override
  public void close() throws IOException {
    if (partial != null) {
      partial.close();
    }
  }
}
