package dev.millrace.engine.memory;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the blocks that are lent to other threads, which read them without making a copy. A lent
 * block is not freed or unmapped until its {@link Loan} is returned (law L3).
 *
 * <p>Finding a block's loan takes a linear search. There are at most {@link #BLOCKS_MAX} loans, so
 * the search is still cheaper than copying the block.
 *
 * <p>Owned by: the thread of its allocator; {@link #releaseReference} is thread-safe.
 */
final class Loans {
  static final int BLOCKS_MAX = 256;

  private final LongConsumer free;
  private final Runnable unmap;

  /**
   * The loans of blocks that have not been freed. A {@link Loan} object stays in this list after
   * the loan ends, so that the object can be reused.
   */
  private final List<Loan> current = new ArrayList<>();

  /**
   * The loans of blocks that were passed to {@link #free} while another thread was still reading
   * them. Those blocks are actually freed later.
   */
  private final List<Loan> orphaned = new ArrayList<>();

  /**
   * A reference count that keeps the memory mapped. Each reader of a lent block holds one
   * reference. The allocator holds one more until it is closed.
   */
  private final AtomicInteger holders = new AtomicInteger(1);

  private volatile boolean isClosed;

  /**
   * Creates an empty set of loans.
   *
   * @param free frees a block; called on the allocator's thread
   * @param unmap unmaps the remaining memory once the allocator is closed and every loan is
   *     returned; called by whichever thread finishes last
   */
  Loans(LongConsumer free, Runnable unmap) {
    this.free = free;
    this.unmap = unmap;
  }

  /**
   * Lends a block to one more reader. Several readers may borrow the same block. Returns null if
   * too many blocks are lent already.
   */
  @Nullable Loan lend(long block) {
    freeReturned();
    Loan loan = loanOf(block);
    if (loan == null) {
      loan = unused();
    }
    if (loan != null) {
      holders.incrementAndGet();
      loan.lend(block);
    }
    return loan;
  }

  boolean isLent(long block) {
    return loanOf(block) != null;
  }

  /**
   * Whether another thread is still reading any block that starts in this address range. This
   * includes blocks that are waiting to be freed.
   */
  boolean isAnyLent(long address, long bytes) {
    return firstOutstanding(current, address, bytes) != null
        || firstOutstanding(orphaned, address, bytes) != null;
  }

  /**
   * Frees a block. If another thread is still reading the block, the block is queued instead, and
   * {@link #freeReturned} frees it after the reader has finished.
   */
  void free(long block) {
    Loan loan = loanOf(block);
    if (loan == null) {
      free.accept(block);
    } else {
      loan.freed();
      current.remove(loan);
      orphaned.add(loan);
    }
  }

  /** Completes the deferred frees of blocks that have been returned. */
  void freeReturned() {
    for (int i = orphaned.size() - 1; i >= 0; i--) {
      if (!orphaned.get(i).isOutstanding()) {
        Loan loan = orphaned.remove(i);
        free.accept(loan.block());
        current.add(loan);
      }
    }
  }

  /** Called once, when the allocator closes. */
  void close() {
    isClosed = true;
    releaseReference();
  }

  boolean isClosed() {
    return isClosed;
  }

  /**
   * Called when a loan is returned or the allocator closes. Unmaps the remaining memory once the
   * allocator is closed and all loans are returned.
   */
  void releaseReference() {
    if (holders.decrementAndGet() == 0) {
      unmap.run();
    }
  }

  private @Nullable Loan loanOf(long block) {
    return firstOutstanding(current, block, 1);
  }

  private static @Nullable Loan firstOutstanding(List<Loan> loans, long address, long bytes) {
    for (int i = 0; i < loans.size(); i++) {
      Loan loan = loans.get(i);
      if (loan.block() >= address && loan.block() < address + bytes && loan.isOutstanding()) {
        return loan;
      }
    }
    return null;
  }

  private @Nullable Loan unused() {
    for (int i = 0; i < current.size(); i++) {
      if (!current.get(i).isOutstanding()) {
        return current.get(i);
      }
    }
    if (current.size() + orphaned.size() == BLOCKS_MAX) {
      return null;
    }
    current.add(new Loan(this));
    return current.getLast();
  }
}
