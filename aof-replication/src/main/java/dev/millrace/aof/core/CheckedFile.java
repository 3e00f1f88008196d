package dev.millrace.aof.core;

import dev.millrace.aof.files.FileStamp;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A segment or base, with its expected content and the results of its checks.
 *
 * <p>Thread-safe. The results are written by the checking threads.
 */
public abstract sealed class CheckedFile permits Segment, Base {
  public static final long NEVER = Long.MIN_VALUE;

  /**
   * The expected length and checksum of a file.
   *
   * @param crc32c checksum of the first {@code bytes} bytes; null if the ledger does not have it
   * @param isComplete whether these values cover the whole file; false for the open segment, which
   *     may have grown since
   */
  public record Content(long bytes, @Nullable Integer crc32c, boolean isComplete) {}

  private volatile @Nullable FileStamp stamp;
  private volatile long verifiedMillis = NEVER;
  private volatile @Nullable String problem;

  private @Nullable Verification unfinished;

  public abstract String fileName();

  /** The replication offset of a segment's first byte, or of a base's snapshot. */
  public abstract long start();

  public abstract Content content();

  /** Exchanges the verification that readers share. The caller synchronizes on this file. */
  public final @Nullable Verification swapUnfinished(@Nullable Verification next) {
    Verification before = unfinished;
    unfinished = next;
    return before;
  }

  /** Bytes saved by compression. */
  public long savedBytes() {
    return 0;
  }

  /** Opens the file for reading. */
  public SegmentFile open(SegmentStore store) throws IOException {
    return store.openToRead(fileName());
  }

  /** Records a previously unknown checksum that was computed from the file. */
  public abstract void recordChecksum(int crc32c);

  /** The last observed {@link FileStamp} of the complete file; null before the first check. */
  public final @Nullable FileStamp stamp() {
    return stamp;
  }

  public final void stamp(@Nullable FileStamp seen) {
    stamp = seen;
  }

  /** The time at which the file last matched its checksum, or {@link #NEVER}. */
  public final long verifiedMillis() {
    return verifiedMillis;
  }

  public final void verified(long nowMillis) {
    verifiedMillis = nowMillis;
  }

  /** Whether the file was found missing or corrupt. Stays true even if the file is restored. */
  public final boolean isBad() {
    return problem != null;
  }

  /** The detected problem, such as "is missing", or null. */
  public final @Nullable String problem() {
    return problem;
  }

  public final void problem(String found) {
    problem = found;
  }
}
