package dev.millrace.engine.snapshot;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of writing a snapshot file.
 *
 * @param result whether the snapshot succeeded
 * @param path the file's path, even if it was deleted
 * @param bytes the file size, or the bytes written before a failure or abort
 * @param keys number of keys written
 * @param durationNanos from the start of the snapshot to the last fsync
 * @param failure the cause of a failure; null otherwise
 */
public record SnapshotOutcome(
    Result result,
    Path path,
    long bytes,
    long keys,
    long durationNanos,
    @Nullable Throwable failure) {

  /** How a snapshot ended. */
  public enum Result {
    /**
     * The file is complete and fsynced. The caller must still rename the file; until then, its
     * directory entry is not durable.
     */
    DONE,
    /** Writing failed, or memory ran out; the file is deleted. */
    FAILED,
    /** The executor cancelled the snapshot; the file is deleted. */
    ABORTED
  }
}
