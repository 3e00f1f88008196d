package dev.millrace.aof.retention;

import dev.millrace.backlog.Check;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the AOF from an offset on: no segment that holds a byte at or after {@link #offset} is
 * deleted while the pin is in force (L3). The server's own writes come before any reader, so a
 * reader's pin is revoked when the volume needs the space.
 *
 * <p>Owned by: the thread that took it; {@link #close} may come from any thread.
 */
public final class Pin implements AutoCloseable {
  /** For whom segments are kept. */
  public enum Holder {
    /** The server itself, for a short time: a base that is being written, or a rollback. */
    SERVER,
    /** A reader that may be arbitrarily slow: a replica, a backup or the change stream. */
    READER
  }

  private final PinSet set;
  private final Holder holder;
  private volatile long offset;
  private volatile boolean closed;
  private volatile @Nullable RetentionLimit revokedBy;

  Pin(PinSet set, Holder holder, long offset) {
    this.set = set;
    this.holder = holder;
    this.offset = offset;
  }

  /** First offset kept. */
  public long offset() {
    return offset;
  }

  /** Releases everything before {@code newOffset}; called by the owner only. */
  public void advance(long newOffset) {
    Check.that(
        newOffset >= offset, "a pin cannot go back: found %d, expected %d", newOffset, offset);
    offset = newOffset;
  }

  /**
   * Throws if the pin was revoked. The owner must then close its files at once, because an open
   * file keeps its disk space after it is deleted.
   */
  public void requireInForce() throws IOException {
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

  boolean isClosed() {
    return closed;
  }

  /** Releases the pin; closing again does nothing. Never blocks. */
  @Override
  public void close() {
    closed = true;
    set.remove(this);
  }
}
