package dev.millrace.aof.base;

import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.retention.LogRetention;
import dev.millrace.backlog.Check;
import java.io.IOException;

/**
 * Creates each {@link BaseDraft} of an AOF, and reserves disk space for the base snapshot that is
 * being written.
 *
 * <p>Threads: any except the executor.
 */
public final class BaseDrafts {
  private final Catalog log;
  private final LogRetention retention;

  public BaseDrafts(Catalog log, LogRetention retention) {
    this.log = log;
    this.retention = retention;
  }

  /**
   * Starts writing a base snapshot at {@code offset}. The segments from that offset on are not
   * deleted until the draft is installed or closed.
   *
   * <p>Before the snapshot can be installed, a segment must start exactly at that offset. The
   * {@code JournalControl.ROLL} event makes the journal start such a segment, if there is none.
   *
   * @param expectedBytes the estimated size of the snapshot; on a nearly full volume, old segments
   *     are deleted to free this much space
   */
  public BaseDraft newBase(long offset, long expectedBytes) throws IOException {
    Pin pin = Check.present(log.pin(offset), "the log at its base");
    return withSpace(new BaseDraft(this, "", offset, pin, expectedBytes));
  }

  /** As {@link #newBase}, for a master's base at an offset that the AOF has yet to reach. */
  public BaseDraft newFetchedBase(long offset, long bytes) throws IOException {
    Pin pin = Check.present(log.pin(offset), "the log at its base");
    return withSpace(new BaseDraft(this, "fetched-", offset, pin, bytes));
  }

  /**
   * Starts writing a snapshot of this server's own dataset. {@code SegmentedLog.restart} later
   * replaces the whole AOF with that snapshot.
   */
  public BaseDraft newRenewalBase(long offset, long expectedBytes) throws IOException {
    return withSpace(new BaseDraft(this, BaseDraft.RENEWAL, offset, log.emptyPin(), expectedBytes));
  }

  /**
   * Starts writing the base snapshot that a replica receives in a full sync. The offset is the one
   * that the master announced. The AOF is unchanged until {@code SegmentedLog.restart}.
   */
  public BaseDraft newRestartBase(long offset) throws IOException {
    return new BaseDraft(this, "sync-", offset, log.emptyPin(), 0);
  }

  private BaseDraft withSpace(BaseDraft draft) throws IOException {
    log.reserve(draft);
    try {
      retention.makeRoom(draft.reservedBytes());
    } catch (IOException e) {
      draft.close();
      throw e;
    }
    return draft;
  }

  Catalog catalog() {
    return log;
  }

  LogRetention retention() {
    return retention;
  }
}
