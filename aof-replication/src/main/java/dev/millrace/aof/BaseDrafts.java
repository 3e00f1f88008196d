package dev.millrace.aof;

import dev.millrace.aof.retention.Pin;
import dev.millrace.backlog.Check;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Creates each {@link BaseDraft} of an AOF, and reserves disk space for the base snapshot that is
 * being written.
 *
 * <p>Threads: any except the executor.
 */
public final class BaseDrafts {
  private final SegmentedLog log;
  private final HeldSegments segments;
  private volatile @Nullable BaseDraft last;

  BaseDrafts(SegmentedLog log, HeldSegments segments) {
    this.log = log;
    this.segments = segments;
  }

  /**
   * Starts writing a base snapshot at {@code offset}. The segments from that offset on are not
   * deleted until the draft is installed or closed.
   *
   * <p>Before the snapshot can be installed, a segment must start exactly at that offset. The
   * {@link JournalControl#ROLL} event makes the journal start such a segment, if there is none.
   *
   * @param expectedBytes the estimated size of the snapshot; on a nearly full volume, old segments
   *     are deleted to free this much space
   */
  public BaseDraft newBase(long offset, long expectedBytes) throws IOException {
    Pin pin = Check.present(log.pin(offset), "the log at its base");
    return withSpace(new BaseDraft(log, "", offset, pin, expectedBytes));
  }

  /** As {@link #newBase}, for a master's base at an offset that the AOF has yet to reach. */
  public BaseDraft newFetchedBase(long offset, long bytes) throws IOException {
    Pin pin = Check.present(log.pin(offset), "the log at its base");
    return withSpace(new BaseDraft(log, "fetched-", offset, pin, bytes));
  }

  /**
   * Starts writing a snapshot of this server's own dataset. {@link SegmentedLog#restart} later
   * replaces the whole AOF with that snapshot.
   */
  public BaseDraft newRenewalBase(long offset, long expectedBytes) throws IOException {
    return withSpace(
        new BaseDraft(log, BaseDraft.RENEWAL, offset, segments.emptyPin(), expectedBytes));
  }

  /**
   * Starts writing the base snapshot that a replica receives in a full sync. The offset is the one
   * that the master announced. The AOF is unchanged until {@link SegmentedLog#restart}.
   */
  public BaseDraft newRestartBase(long offset) throws IOException {
    return new BaseDraft(log, "sync-", offset, segments.emptyPin(), 0);
  }

  private BaseDraft withSpace(BaseDraft draft) throws IOException {
    last = draft;
    try {
      log.retention().makeRoom(draft.reservedBytes());
    } catch (IOException e) {
      draft.close();
      throw e;
    }
    return draft;
  }

  @Nullable BaseDraft last() {
    return last;
  }

  /** The free space that the base in progress still needs. */
  long reservedBytes() {
    BaseDraft draft = last;
    return draft == null ? 0 : draft.reservedBytes();
  }
}
