package dev.millrace.engine.memory;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps blocks that are lent from being freed or unmapped before they are back (L3).
 *
 * <p>Bounded: {@link #BLOCKS_MAX} at a time. To look at so many costs less than to copy one.
 *
 * <p>Owned by: the thread of its allocator; {@link #holderLeft} any thread.
 */
final class Loans {
  static final int BLOCKS_MAX = 256;

  private final LongConsumer free;
  private final Runnable unmap;

  /** Of blocks that the owner still has, or of none: one that is back serves for the next. */
  private final List<Loan> current = new ArrayList<>();

  /** Of blocks that the owner has freed. */
  private final List<Loan> orphaned = new ArrayList<>();

  /** The borrowers, and the owner until he leaves. */
  private final AtomicInteger holders = new AtomicInteger(1);

  /**
   * Nothing is lent yet.
   *
   * @param free frees a block; on the owner's thread
   * @param unmap unmaps what is left of the memory; on the thread of its last holder
   */
  Loans(LongConsumer free, Runnable unmap) {
    this.free = free;
    this.unmap = unmap;
  }

  /** Lends a block, perhaps once more; null when too many others are lent. */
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

  /** Whether a block that begins within this range is lent, be it freed or not. */
  boolean isAnyLent(long address, long bytes) {
    return firstOut(current, address, bytes) != null || firstOut(orphaned, address, bytes) != null;
  }

  /** Frees a block: at once, or by the first {@link #settle} after it is back. */
  void free(long block) {
    Loan loan = loanOf(block);
    if (loan == null) {
      free.accept(block);
    } else {
      current.remove(loan);
      orphaned.add(loan);
    }
  }

  /** Frees the blocks that were freed while they were lent, and are back. */
  void settle() {
    for (int i = orphaned.size() - 1; i >= 0; i--) {
      if (!orphaned.get(i).isOut()) {
        Loan loan = orphaned.remove(i);
        free.accept(loan.block());
        current.add(loan);
      }
    }
  }

  /** A borrower, or the owner, is done with the memory. */
  void holderLeft() {
    if (holders.decrementAndGet() == 0) {
      unmap.run();
    }
  }

  private @Nullable Loan loanOf(long block) {
    return firstOut(current, block, 1);
  }

  private static @Nullable Loan firstOut(List<Loan> loans, long address, long bytes) {
    for (int i = 0; i < loans.size(); i++) {
      Loan loan = loans.get(i);
      if (loan.block() >= address && loan.block() < address + bytes && loan.isOut()) {
        return loan;
      }
    }
    return null;
  }

  private @Nullable Loan unused() {
    for (int i = 0; i < current.size(); i++) {
      if (!current.get(i).isOut()) {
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
