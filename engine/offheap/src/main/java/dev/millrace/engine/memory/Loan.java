package dev.millrace.engine.memory;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * A large block that other threads read where it lies: see {@link SlabAllocator#lend}.
 *
 * <p>Owned by: the thread of its allocator; {@link #giveBack} any thread.
 */
public final class Loan {
  private final Loans lender;
  private final AtomicInteger borrowers = new AtomicInteger();
  private long block;

  Loan(Loans lender) {
    this.lender = lender;
  }

  /** Address of the block. */
  public long block() {
    return block;
  }

  /** Says, once for each time that it was lent, that a borrower reads the block no longer. */
  public void giveBack() {
    int left = borrowers.decrementAndGet();
    assert left >= 0 : "given back more often than lent";
    lender.holderLeft();
  }

  void lend(long lent) {
    block = lent;
    borrowers.incrementAndGet();
  }

  boolean isOut() {
    return borrowers.get() > 0;
  }
}
