package dev.millrace.aof;

import dev.millrace.aof.retention.Pin;
import dev.millrace.backlog.Check;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Begins the bases of an AOF, and reserves disk space for the one that is being written.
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
   * Begins a base at {@code offset}, where a segment starts, or will once the journal handles the
   * BASE_CUT event. The AOF is pinned there until the draft is adopted or closed.
   *
   * @param expectedBytes the space that retention leaves free for it on a nearly full volume
   */
  public BaseDraft newBase(long offset, long expectedBytes) throws IOException {
    Pin pin = Check.present(log.pin(offset), "the log at its base");
    return withSpace(new BaseDraft(log, "", offset, pin, expectedBytes));
  }

  /** Begins a base of the current dataset for {@link SegmentedLog#restart}. */
  public BaseDraft newRenewalBase(long offset, long expectedBytes) throws IOException {
    return withSpace(
        new BaseDraft(log, BaseDraft.RENEWAL, offset, segments.emptyPin(), expectedBytes));
  }

  /**
   * Begins the base that a replica receives in a full sync, at the offset that the master
   * announced. The AOF is unchanged until {@link SegmentedLog#restart}.
   */
  public BaseDraft newRestartBase(long offset) throws IOException {
    return new BaseDraft(log, "sync-", offset, segments.emptyPin(), 0);
  }

  private BaseDraft withSpace(BaseDraft begun) throws IOException {
    last = begun;
    try {
      log.retire();
    } catch (IOException e) {
      begun.close();
      throw e;
    }
    return begun;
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
