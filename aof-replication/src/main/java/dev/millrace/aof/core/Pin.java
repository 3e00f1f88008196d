package dev.millrace.aof.core;

import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.backlog.Check;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Prevents deletion of any segment with bytes at or after {@link #offset} (law L3). If disk space
 * runs low, the pin of a replica or other reader is revoked, so that the server can delete segments
 * and keep accepting writes.
 *
 * <p>Owned by: the thread that took the pin; {@link #close} is thread-safe.
 */
public final class Pin implements AutoCloseable {
  /** The kind of owner, which determines whether the pin can be revoked. */
  public enum Holder {
    /**
     * The server itself, which holds a pin briefly while it writes a base snapshot or rolls back.
     */
    SERVER,
    /** A reader that may be arbitrarily slow: a replica, a backup or the change stream. */
    READER
  }

  private final PinSet set;
  private final Holder holder;
  private volatile long offset;
  private volatile @Nullable RetentionLimit revokedBy;

  Pin(PinSet set, Holder holder, long offset) {
    this.set = set;
    this.holder = holder;
    this.offset = offset;
  }

  /** The first offset that this pin protects from deletion. */
  public long offset() {
    return offset;
  }

  /**
   * Moves the pin forward, so that the segments before the new offset may be deleted. Only the
   * pin's owner may call this.
   */
  public void advance(long newOffset) {
    Check.that(
        newOffset >= offset, "a pin cannot go back: found %d, expected %d", newOffset, offset);
    offset = newOffset;
  }

  /**
   * Throws if the pin was revoked. The owner must then close its files at once, because an open
   * file keeps its disk space after it is deleted.
   */
  public void requireNotRevoked() throws IOException {
    RetentionLimit limit = revokedBy;
    if (limit != null) {
      throw new IOException(limit.lossAt(offset));
    }
  }

  void revoke(RetentionLimit limit) {
    revokedBy = limit;
  }

  Holder holder() {
    return holder;
  }

  /** Releases the pin; closing again does nothing. Never blocks. */
  @Override
  public void close() {
    set.remove(this);
  }
}
