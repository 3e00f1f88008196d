package dev.millrace.engine.persistence;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.pipeline.ReplicationStream;
import org.jspecify.annotations.Nullable;

/**
 * The dataset's replication history and offset. The offset is the end of the stream, except on a
 * delayed replica.
 *
 * <p>Owned by: executor thread.
 */
public final class DatasetPosition {
  /** How far a delayed replica has applied its stream. */
  public interface Applied {
    /** The offset after the last unit that was applied. */
    long appliedOffset();

    /** The database selected in the stream at the applied offset. */
    int appliedDatabase();

    /** Whether a segment ends, or can end, at the applied offset. */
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

  /** The database that is selected in the stream at {@link #offset}. */
  int database() {
    return delayed == null ? stream.databaseAtEnd() : delayed.appliedDatabase();
  }

  /** Takes the dataset's offset from {@code applied}, or from the end of the stream if null. */
  public void trail(@Nullable Applied applied) {
    delayed = applied;
  }

  /** Whether the stream is applied later than it is appended. */
  boolean isDelayed() {
    return delayed != null;
  }

  /** Whether the dataset matches the end of the stream and is not delayed. */
  boolean isAtEnd() {
    return mayBeSaved() && !isDelayed();
  }

  /** Whether {@link #offset} describes the dataset, so that a saved file may name it. */
  boolean mayBeSaved() {
    return condition.mayBeSaved();
  }

  /** Whether a base may be taken here: the dataset matches the stream, and a segment can end. */
  public boolean mayTakeBase() {
    return mayBeSaved() && (delayed == null || delayed.isAtSegmentEnd());
  }

  /** Ends the segment at the dataset's offset, and returns that offset. */
  long cut() {
    return offset() == stream.offset() ? stream.roll() : offset();
  }
}
