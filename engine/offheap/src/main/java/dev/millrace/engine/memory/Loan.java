package dev.millrace.engine.memory;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * A large block that other threads read in place; see {@link SlabAllocator#lend}.
 *
 * <p>Owned by: the thread of its allocator; {@link #release} is thread-safe.
 */
public final class Loan {
  private final Loans lender;
  private final AtomicInteger borrowers = new AtomicInteger();
  private long block;
  private volatile boolean isFreed;

  Loan(Loans lender) {
    this.lender = lender;
  }

  /** Address of the block. */
  public long block() {
    return block;
  }

  /**
   * Signals that a thread has finished reading the block. Call this exactly once for each time that
   * {@link SlabAllocator#lend} returned this loan.
   */
  public void release() {
    // If the allocator closed while the block was lent, it stays mapped until the last loan ends.
    boolean isLeftBehind = lender.isClosed();
    int left = borrowers.decrementAndGet();
    assert left >= 0 : "given back more often than lent";
    if (left == 0 && isLeftBehind) {
      LargeBlocks.discard(block, LargeBlocks.pageBytesOf(block) - LargeBlocks.HEADER_BYTES);
    }
    lender.releaseReference();
  }

  /** Whether the allocator no longer counts the block, so that only its readers keep it. */
  public boolean isOrphaned() {
    return isFreed || lender.isClosed();
  }

  void freed() {
    isFreed = true;
  }

  void lend(long lent) {
    isFreed = false;
    block = lent;
    borrowers.incrementAndGet();
  }

  boolean isOutstanding() {
    return borrowers.get() > 0;
  }
}
