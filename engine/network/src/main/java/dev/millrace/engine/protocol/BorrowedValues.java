package dev.millrace.engine.protocol;

import dev.millrace.engine.memory.Loan;
import dev.millrace.engine.protocol.ReplyBuffer.Lent;
import java.util.ArrayDeque;
import java.util.Set;

/**
 * The large values that one client's unsent replies refer to. They are output, but take no memory
 * of their own. Once the dataset has dropped such a value, one of its readers is charged for it.
 *
 * <p>Owned by: executor thread.
 */
public final class BorrowedValues {
  /** In the order of the replies, so those that are sent or truncated are at the ends. */
  private final ArrayDeque<Lent> values = new ArrayDeque<>(0);

  private long bytes;
  private long chargedBytes;

  void add(Lent value) {
    forgetReturned();
    values.addLast(value);
    bytes += value.capacity();
  }

  /**
   * The part of the client's output whose memory is counted elsewhere, less the values that it is
   * charged for. Read this before the size of the output: if a value is sent in between, the
   * difference is then too low, and never too high.
   */
  public long sharedBytes() {
    forgetReturned();
    return bytes - chargedBytes;
  }

  /**
   * Charges this client for the values that only replies still hold.
   *
   * @param charged those that other clients are charged for already; this method adds to them
   */
  public void chargeOrphans(Set<Loan> charged) {
    forgetReturned();
    if (values.isEmpty()) {
      return;
    }
    chargedBytes = 0;
    for (Lent value : values) {
      value.isCharged =
          value.keptBytes > 0
              && !value.isReturned
              && value.loan.isOrphaned()
              && charged.add(value.loan);
      chargedBytes += value.isCharged ? value.keptBytes : 0;
    }
  }

  /**
   * Takes the values that this client is charged for out of the set. Returns whether it has any.
   */
  public boolean yieldCharges(Set<Loan> charged) {
    for (Lent value : values) {
      if (value.isCharged) {
        charged.remove(value.loan);
      }
    }
    return chargedBytes > 0;
  }

  private void forgetReturned() {
    while (!values.isEmpty() && values.getFirst().isReturned) {
      forget(values.removeFirst());
    }
    while (!values.isEmpty() && values.getLast().isReturned) {
      forget(values.removeLast());
    }
  }

  private void forget(Lent value) {
    bytes -= value.capacity();
    chargedBytes -= value.isCharged ? value.keptBytes : 0;
  }
}
