package dev.millrace.engine.following.state;

import dev.millrace.engine.admin.FileJobs;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.persistence.files.LineFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records on disk that this replica lacks writes, either because replication is stuck or because a
 * replicated write has failed. Without the file, a restarted replica would look healthy. If the
 * master were down at that time, a failover could promote the replica.
 *
 * <p>The file is next to the AOF directory, and has one line: an offset, a space and the reason.
 *
 * <p>Owned by: executor thread; the file is written by a background thread.
 */
public final class ConditionFile implements ReplicaCondition.ReasonStore, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ConditionFile.class);

  /** The condition that a file records; its name in lower case is the file's extension. */
  public enum Kind {
    /**
     * Replication is stuck at a command. Cleared when the replication offset passes the saved
     * offset.
     */
    STUCK("this replica was stuck before its restart"),
    /**
     * A replicated write failed, so the dataset differs from the master's. Cleared only when the
     * dataset is replaced.
     */
    DIFFERS("a write that failed before this replica's restart");

    private final String unreadableReason;

    Kind(String unreadableReason) {
      this.unreadableReason = unreadableReason;
    }
  }

  private record Saved(long offset, String reason) {}

  private final Kind kind;
  private final LineFile file;
  private final LongSupplier streamOffset;
  private @Nullable Saved saved;

  /** Reads the file, on the thread that starts the server. */
  public ConditionFile(
      Kind kind,
      FileJobs jobs,
      Path logDirectory,
      LongSupplier streamOffset,
      Executor owner,
      LongSupplier clockMillis) {
    Path path =
        logDirectory.resolveSibling(
            logDirectory.getFileName() + "." + kind.name().toLowerCase(Locale.ROOT));
    this.kind = kind;
    this.file =
        new LineFile(jobs, path, "whether this replica may be promoted", owner, clockMillis);
    this.streamOffset = streamOffset;
    try {
      if (Files.exists(path)) {
        String text = Files.readString(path).strip();
        int space = text.indexOf(' ');
        saved = new Saved(Long.parseLong(text, 0, space, 10), text.substring(space + 1));
      }
    } catch (IOException | NumberFormatException | IndexOutOfBoundsException e) {
      saved = new Saved(Long.MAX_VALUE, kind.unreadableReason);
      LOG.warn("Cannot read {}: {}", path, e.toString());
    }
  }

  /** Whether the start has found a reason, which {@link #takeSaved} has yet to return. */
  public boolean hasSaved() {
    return saved != null;
  }

  @Override
  public @Nullable String takeSaved() {
    Saved before = saved;
    saved = null;
    if (kind == Kind.STUCK && before != null && streamOffset.getAsLong() > before.offset()) {
      // The file says that replication is stuck at an offset that we have already passed. A stuck
      // replica cannot advance, so this server must have been a master in the meantime. Delete the
      // outdated file.
      clear();
      return null;
    }
    return before == null ? null : before.reason();
  }

  @Override
  public void save(String reason) {
    file.set(streamOffset.getAsLong() + " " + reason);
  }

  @Override
  public void clear() {
    file.set(null);
  }

  /** Writes the latest change, or retries a failed write. */
  public void writeIfDue() {
    file.writeIfDue();
  }

  @Override
  public void close() {
    file.close();
  }
}
