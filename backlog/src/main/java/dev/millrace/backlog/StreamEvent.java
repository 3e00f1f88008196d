package dev.millrace.backlog;

import org.jspecify.annotations.Nullable;

/**
 * An entry of the {@link StreamRing}: a published offset, and perhaps an action to perform there.
 *
 * <p>A consumer first reads the backlog exactly up to {@link #offset}, then acts on {@link
 * #control}. A full ring may drop an event that has no action. No bytes are missed, because the
 * next event's offset is at least as high.
 *
 * <p>Entries are reused, so a consumer must not retain one after its callback. Owned by: the
 * executor until published, then read by the consumers.
 *
 * @param <C> the actions
 */
public final class StreamEvent<C> {
  private long offset;
  private int selectedDb;
  private @Nullable C control;

  /** A command boundary up to which the stream was published when this event was made. */
  public long offset() {
    return offset;
  }

  /** The database that is selected in the replication stream at this event's offset. */
  public int selectedDb() {
    return selectedDb;
  }

  /** The action; null if the stream has only grown. */
  public @Nullable C control() {
    return control;
  }

  void set(long newOffset, int newSelectedDb, @Nullable C newControl) {
    offset = newOffset;
    selectedDb = newSelectedDb;
    control = newControl;
  }

  @Override
  public String toString() {
    return (control == null ? "APPENDED" : control) + " at " + offset + " db " + selectedDb;
  }
}
