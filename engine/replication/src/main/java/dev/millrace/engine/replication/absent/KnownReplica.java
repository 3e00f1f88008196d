package dev.millrace.engine.replication.absent;

import dev.millrace.engine.config.ReplicaOf;
import org.jspecify.annotations.Nullable;

/**
 * An entry of the list that a master passes to its replicas.
 *
 * @param position for a server that is connected, where it would be if it disconnected now
 * @param grace null unless the replica is absent, and its grace period is running
 * @param rollsBack whether it is known to be a Millrace server, which can resume from an earlier
 *     offset than its own
 */
public record KnownReplica(
    Status status, AbsentReplica position, @Nullable Grace grace, boolean rollsBack) {
  public KnownReplica(Status status, AbsentReplica position, @Nullable Grace grace) {
    this(status, position, grace, status == Status.MASTER);
  }

  /** Never rename a constant: {@link ReplicaList} and {@link ReplicasFile} use the names. */
  public enum Status {
    /** The master itself, which needs the stream from the promotion on, whatever its offset. */
    MASTER,
    /** Connected, and so close to the master that every current replica can serve it. */
    CURRENT,
    LAGGING,
    ABSENT;

    /** Whether the replica may need a part of the stream that a new node has not received. */
    public boolean needsHistory() {
      return this == LAGGING || this == ABSENT;
    }
  }

  public ReplicaOf address() {
    return position.address();
  }
}
