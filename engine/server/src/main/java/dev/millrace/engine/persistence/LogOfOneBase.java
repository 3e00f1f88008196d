package dev.millrace.engine.persistence;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.snapshot.SnapshotStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Writes a snapshot as a log that holds a base and nothing after it, in the place of the log that
 * the directory held. That one stands until the base is complete; see {@link SegmentedLog#restart}.
 *
 * <p>Owned by: snapshot thread.
 */
public final class LogOfOneBase implements SnapshotStore {
  /** Opens the log to replace, or begins one. */
  @FunctionalInterface
  public interface Opening {
    /** Runs on the snapshot thread. */
    SegmentedLog open() throws IOException;

    /** The log is closed, complete or not. May be said twice. */
    default void closed() throws IOException {}
  }

  private final DraftStore draft;
  private final Opening opening;
  private final ReplicationHistory history;
  private @Nullable SegmentedLog log;

  LogOfOneBase(Opening opening, long offset, ReplicationHistory history) {
    this.opening = opening;
    this.history = history;
    this.draft =
        new DraftStore(() -> {
          SegmentedLog opened = opening.open();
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

  /** Makes what was written the log. */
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
      opening.closed();
    }
  }
}
