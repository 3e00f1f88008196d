package dev.millrace.engine.persistence;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.pipeline.ReplicationStream;
import org.jspecify.annotations.Nullable;

/**
 * Where the dataset stands: in which replication history, and at which offset. That is the end of
 * the stream, except on a delayed replica.
 *
 * <p>Owned by: executor thread.
 */
public final class DatasetPosition {
  /** How far a delayed replica has applied its stream. */
  public interface Applied {
    /** The offset after the last unit that was applied. */
    long appliedOffset();

    /** The database that is selected in the stream there. */
    int appliedDatabase();

    /** Whether a segment ends, or can end, there. */
    boolean isAtSegmentEnd();
  }

  private final ReplicationStream stream;
  private final ReplicaCondition condition;
  private ReplicationHistory history;
  private @Nullable Applied delayed;

  /** At the end of {@code stream}, in a history of its own. */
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

  /** The stream continues under these IDs. */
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

  /** From now on the dataset is where {@code applied} says; with null, at the end of the stream. */
  public void trail(@Nullable Applied applied) {
    delayed = applied;
  }

  /** Whether the stream is applied later than it is appended. */
  boolean isDelayed() {
    return delayed != null;
  }

  /** Whether the dataset is the state of the stream at its end, and will stay so. */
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

  /** Ends the segment where the dataset stands, and returns that offset. */
  long cut() {
    return offset() == stream.offset() ? stream.roll() : offset();
  }
}
