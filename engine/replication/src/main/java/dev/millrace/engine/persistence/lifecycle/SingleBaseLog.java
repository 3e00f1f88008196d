package dev.millrace.engine.persistence.lifecycle;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.snapshot.SnapshotStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Replaces a directory's AOF with one that consists of a single base. The old AOF remains valid
 * until the base is complete; see {@link SegmentedLog#restart}.
 *
 * <p>Owned by: snapshot thread.
 */
public final class SingleBaseLog implements SnapshotStore {
  /** Opens the AOF to replace, or creates one. */
  @FunctionalInterface
  public interface Opener {
    /** Opens or creates the AOF. Called on the snapshot thread. */
    SegmentedLog open() throws IOException;

    /** Called after the AOF is closed, even if the replacement failed. May be called twice. */
    default void closed() throws IOException {}
  }

  private final DraftStore draft;
  private final Opener opener;
  private final ReplicationHistory history;
  private @Nullable SegmentedLog log;

  SingleBaseLog(Opener opener, long offset, ReplicationHistory history) {
    this.opener = opener;
    this.history = history;
    this.draft =
        new DraftStore(() -> {
          SegmentedLog opened = opener.open();
          log = opened;
          return opened.drafts().newRestartBase(offset);
        });
  }

  @Override
  public Target create(Path path) throws IOException {
    return draft.create(path);
  }

  @Override
  public void delete(Path path) throws IOException {
    try {
      draft.delete(path);
    } finally {
      close();
    }
  }

  /** Installs the written base as the new AOF. */
  void complete() throws IOException {
    try {
      draft.adopt(written -> Objects.requireNonNull(log).restart(written, history));
    } finally {
      close();
    }
  }

  private void close() throws IOException {
    if (log != null) {
      log.close();
      opener.closed();
    }
  }
}
