package dev.millrace.backlog;

import org.jspecify.annotations.Nullable;

/**
 * An entry of the {@link StreamRing}: a published offset and an action to perform at that offset.
 *
 * <p>A consumer first reads the backlog exactly up to {@link #offset}, then acts on {@link #kind}.
 * A full ring may drop an {@link Kind#APPENDED} event. No bytes are missed, because the next
 * event's offset is at least as high.
 *
 * <p>Entries are reused, so a consumer must not retain one after its callback. Owned by: the
 * executor until published, then read by the consumers.
 */
public final class StreamEvent {
  /**
   * The action to perform at the event's offset. Consumers ignore kinds that do not apply to them.
   */
  public enum Kind {
    /** The stream has grown to the offset, which is a command boundary. */
    APPENDED,
    /** A new segment begins at the offset. */
    ROLL,
    /**
     * A base snapshot of the dataset at this offset is being written. The payload identifies the
     * snapshot.
     */
    BASE_CUT,
    /** The replication ID changes at the offset; payload: {@link ReplicationHistory}. */
    REPLICATION_ID,
    /**
     * Requests an fsync up to the offset. The payload is a listener, which is called after the
     * fsync.
     */
    SYNC_REQUEST,
    /** Settings have changed; the payload has them. */
    CONFIGURE,
    /**
     * A replica was added, removed or changed. The payload is for the thread that feeds replicas.
     */
    REPLICA,
    /** Any other message from the executor to a consumer, defined by its payload. */
    CONTROL,
    /**
     * Tells a journal (AOF writer) to write the stream up to the offset, release its resources and
     * stop. The payload is the journal to stop.
     */
    STOP
  }

  private Kind kind = Kind.APPENDED;
  private long offset;
  private int selectedDb;
  private @Nullable Object payload;

  public Kind kind() {
    return kind;
  }

  /** Replication offset up to which the stream was published when this event was made. */
  public long offset() {
    return offset;
  }

  /** The database that is selected in the replication stream at this event's offset. */
  public int selectedDb() {
    return selectedDb;
  }

  /** The kind-specific payload, or null. */
  public @Nullable Object payload() {
    return payload;
  }

  void set(Kind newKind, long newOffset, int newSelectedDb, @Nullable Object newPayload) {
    kind = newKind;
    offset = newOffset;
    selectedDb = newSelectedDb;
    payload = newPayload;
  }

  @Override
  public String toString() {
    return kind + " at " + offset + " db " + selectedDb + (payload == null ? "" : " " + payload);
  }
}
