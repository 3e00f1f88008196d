package dev.millrace.engine.persistence.stream;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.pipeline.ReplicationStream;
import org.jspecify.annotations.Nullable;

/**
 * The dataset's replication history and offset. The offset is normally the end of the replication
 * stream; on a delayed replica it lags behind.
 *
 * <p>Owned by: executor thread.
 */
public final class DatasetPosition {
  /** How far a delayed replica has applied its stream. */
  public interface Applied {
    /** The end offset of the last applied command or transaction. */
    long appliedOffset();

    /** The database selected in the stream at the applied offset. */
    int appliedDatabase();

    /**
     * Whether an AOF segment can start at the applied offset. True at the boundary between two
     * segments, and at the end of the replication stream.
     */
    boolean isAtSegmentEnd();
  }

  private final ReplicationStream stream;
  private final ReplicaCondition condition;
  private ReplicationHistory history;
  private @Nullable Applied delayed;

  /** Starts at the end of {@code stream}, with a new replication ID. */
  public DatasetPosition(
      Environment environment, ReplicationStream stream, ReplicaCondition condition) {
    this.condition = condition;
    this.history = ReplicationHistory.startingWith(ReplicationId.random(environment.newRandom()));
    this.stream = stream;
  }

  /** The replication IDs of the stream. */
  public ReplicationHistory history() {
    return history;
  }

  /** Replaces the replication IDs. */
  public void history(ReplicationHistory next) {
    history = next;
  }

  /** The replication offset of the dataset. */
  public long offset() {
    return delayed == null ? stream.offset() : delayed.appliedOffset();
  }

  public boolean lacksOlderKeys() {
    return condition.lacksKeys();
  }

  public boolean hasSynced() {
    return condition.hasSynced();
  }

  /** An offset from which the dataset has not changed up to {@link #offset}. */
  public long writesEnd() {
    return Math.min(stream.writesEnd(), offset());
  }

  /** The database that is selected at {@link #offset}, or at the end of the stream. */
  public int databaseAt(long offset) {
    return delayed == null || offset != delayed.appliedOffset()
        ? stream.databaseAtEnd()
        : delayed.appliedDatabase();
  }

  /**
   * Makes {@link #offset} return the offset that a delayed replica has applied. Pass null to make
   * it return the end of the replication stream again.
   */
  public void setDelayed(@Nullable Applied applied) {
    delayed = applied;
  }

  /** Whether this is a delayed replica ({@code repl-apply-delay}). */
  public boolean isDelayed() {
    return delayed != null;
  }

  /**
   * Whether the dataset reflects the whole replication stream. Always false on a delayed replica.
   */
  public boolean isAtEnd() {
    return mayBeSaved() && !isDelayed();
  }

  /**
   * Whether the dataset matches {@link #offset}, so that a snapshot may be labelled with that
   * offset.
   */
  public boolean mayBeSaved() {
    return condition.mayBeSaved();
  }

  /**
   * Whether a base snapshot may be taken now. The dataset must match its replication offset. A
   * delayed replica must also have reached the end of an AOF segment, because a segment has to
   * start at the snapshot's offset.
   */
  public boolean mayTakeBase() {
    return mayBeSaved() && (delayed == null || delayed.isAtSegmentEnd());
  }

  /**
   * Makes sure that an AOF segment ends at the dataset's offset, and returns that offset. A delayed
   * replica that is behind must already be at the end of a segment.
   */
  public long cut() {
    return offset() == stream.offset() ? stream.roll() : offset();
  }
}
