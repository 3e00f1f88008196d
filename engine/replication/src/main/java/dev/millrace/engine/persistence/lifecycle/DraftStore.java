package dev.millrace.engine.persistence.lifecycle;

import dev.millrace.aof.base.BaseDraft;
import dev.millrace.engine.snapshot.SnapshotStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot store that writes to a {@link BaseDraft} of the AOF.
 *
 * <p>Owned by: snapshot thread.
 */
public final class DraftStore implements SnapshotStore {
  /** Creates the temporary file for a new base snapshot. */
  @FunctionalInterface
  public interface Opener {
    BaseDraft open() throws IOException;
  }

  /** Makes a finished snapshot file part of the AOF. */
  @FunctionalInterface
  public interface Adopter {
    void adopt(BaseDraft draft) throws IOException;
  }

  private final Opener opener;
  private @Nullable BaseDraft draft;

  /** Creates a store that writes a single base snapshot. */
  public DraftStore(Opener opener) {
    this.opener = opener;
  }

  @Override
  public Target create(Path path) throws IOException {
    BaseDraft opened = opener.open();
    draft = opened;
    return new Target() {
      @Override
      public int write(ByteBuffer bytes) throws IOException {
        return opened.write(bytes);
      }

      @Override
      public void force() throws IOException {
        opened.fsync();
      }

      @Override
      public long unsyncedBytesMax() {
        // A draft keeps to the pace of the disk by itself. Writers would wait for a long fsync.
        return Long.MAX_VALUE;
      }

      @Override
      public boolean isOpen() {
        return opened.isOpen();
      }

      @Override
      public void close() {
        // Nothing to do: adopt() or delete() closes the file.
      }
    };
  }

  @Override
  public void delete(Path path) throws IOException {
    if (draft != null) {
      draft.close();
    }
  }

  /** Passes the finished snapshot file to the callback, then closes the file. */
  public void adopt(Adopter adopter) throws IOException {
    BaseDraft written = Objects.requireNonNull(draft);
    try {
      adopter.adopt(written);
    } finally {
      written.close();
    }
  }
}
