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
   * The loans of blocks that are still allocated. Also holds returned loans, so that the {@link
   * Loan} objects can be reused.
   */
  private final List<Loan> current = new ArrayList<>();

  /** Loans of blocks that the owner has already freed. */
  private final List<Loan> orphaned = new ArrayList<>();

  /** Reference count: one per borrower, plus one for the owner until it closes. */
  private final AtomicInteger holders = new AtomicInteger(1);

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

  /** Whether any block starting in this range is lent, including freed blocks. */
  boolean isAnyLent(long address, long bytes) {
    return firstOutstanding(current, address, bytes) != null
        || firstOutstanding(orphaned, address, bytes) != null;
  }

  /**
   * Frees a block. For a lent block, the free is deferred until {@link #freeReturned} finds the
   * loan returned.
   */
  void free(long block) {
    Loan loan = loanOf(block);
    if (loan == null) {
      free.accept(block);
    } else {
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
