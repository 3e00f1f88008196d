package dev.millrace.backlog;

/**
 * While open, prevents the backlog from trimming at or after {@link #offset} (law L3). The journal
 * (the AOF writer) keeps a hold at its written offset. A slow disk therefore loses no data, but
 * makes the backlog grow up to its size limit.
 *
 * <p>Returned by {@link Backlog#hold}. Owned by: the thread that took the hold; the backlog's
 * writer reads the offset.
 */
public final class Hold implements AutoCloseable {
  /** The offset of a closed hold, which retains nothing. */
  private static final long CLOSED = Long.MAX_VALUE;

  private final Backlog backlog;

  // Set by the hold's owner and read by Backlog.trim(). A stale value only delays trimming.
  private volatile long offset;

  Hold(Backlog backlog, long offset) {
    this.backlog = backlog;
    this.offset = offset;
  }

  /**
   * The first offset protected from trimming, or {@link Long#MAX_VALUE} once the hold is closed.
   */
  public long offset() {
    return offset;
  }

  /** Releases the bytes before {@code newOffset}, which must not exceed the published offset. */
  public void advance(long newOffset) {
    long from = offset;
    Check.that(from != CLOSED, "a closed hold was advanced to %d", newOffset);
    Check.that(newOffset >= from, "a hold went back from %d to %d", from, newOffset);
    long published = backlog.publishedOffset();
    Check.that(
        newOffset <= published, "a hold at %d is past the published %d", newOffset, published);
    offset = newOffset;
  }

  /** Releases the hold. Idempotent. */
  @Override
  public void close() {
    if (offset != CLOSED) {
      offset = CLOSED;
      backlog.removeHold(this);
    }
  }
}
