package dev.millrace.engine.replication.forecast;

import dev.millrace.engine.core.CatchUp;
import dev.millrace.engine.core.DataAge;

/**
 * Turns samples of the replication offset into a {@link WriteHistory}. A replica dates writes by
 * the age of its data, not by their arrival, because a catch-up would otherwise count as the
 * busiest stretch for seven days.
 *
 * <p>Owned by: executor thread.
 */
final class WriteSampler {
  private final WriteHistory history;

  // The history has the stream up to this offset, whose last byte was written at this time.
  private long offset = -1;
  private long writtenMillis;

  private boolean wasReplica;
  private long recordedBytes;

  WriteSampler(WriteHistory history) {
    this.history = history;
    this.writtenMillis = history.endMillis();
  }

  WriteHistory history() {
    return history;
  }

  /** The replication offset at the end of the history; -1 before the first sample. */
  long offset() {
    return offset;
  }

  /** All bytes that this sampler has added to the history. */
  long recordedBytes() {
    return recordedBytes;
  }

  /** Skips to an offset that was not reached by writes, as after a full sync. */
  void jumpTo(long newOffset, long nowMillis) {
    if (offset >= 0) {
      writtenMillis = nowMillis;
    }
    offset = newOffset;
  }

  void sampleMaster(long newOffset, long nowMillis) {
    // A promotion may have ended a catch-up.
    record(newOffset, wasReplica ? writtenMillis : nowMillis, nowMillis);
    history.advance(nowMillis);
    wasReplica = false;
  }

  /** Takes the offset that a replica has received, and its {@link DataAge#lagMillis}. */
  void sampleReplica(long newOffset, long lagMillis, long nowMillis) {
    if (lagMillis < CatchUp.CAUGHT_UP_MILLIS) {
      record(newOffset, writtenMillis, nowMillis);
    } else if (lagMillis < DataAge.UNBOUNDED) {
      long dataMillis = nowMillis - lagMillis;
      writtenMillis = Math.min(writtenMillis, dataMillis);
      // The age moves in steps, and the bytes between two steps belong to the whole step.
      if (dataMillis - writtenMillis >= WriteHistory.MINUTE_MILLIS) {
        record(newOffset, writtenMillis, dataMillis);
      }
    }
    history.advance(nowMillis);
    wasReplica = true;
  }

  /** Adds a master's last writes. Those of a replica may be of any age. */
  void finish(long newOffset, long nowMillis) {
    if (!wasReplica) {
      sampleMaster(newOffset, nowMillis);
    }
  }

  private void record(long newOffset, long fromMillis, long toMillis) {
    if (offset >= 0 && newOffset > offset) {
      history.add(newOffset - offset, fromMillis, toMillis);
      recordedBytes += newOffset - offset;
      writtenMillis = toMillis;
    }
    offset = newOffset;
  }
}
