package dev.millrace.engine.value.sortedset;

import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.Tree;

/**
 * A lexicographic range bound: just before or just after a member (which need not exist), or at
 * either end of the set. The member's bytes must not move while the bound is in use.
 *
 * <p>Owned by: executor thread.
 */
public final class MemberPlace implements Tree.Target {
  private long address;
  private int length;
  private int whenEqual;
  private int end;

  /** Sets the bound before all members. */
  public void start() {
    end = -1;
  }

  /** Places this range bound after all members, like "+" in ZRANGEBYLEX. */
  public void end() {
    end = 1;
  }

  /** Sets the bound just before a member. */
  public void before(long memberAddress, int memberLength) {
    set(memberAddress, memberLength, -1);
  }

  /** Sets the bound just after a member. */
  public void after(long memberAddress, int memberLength) {
    set(memberAddress, memberLength, 1);
  }

  private void set(long memberAddress, int memberLength, int equal) {
    end = 0;
    address = memberAddress;
    length = memberLength;
    whenEqual = equal;
  }

  public boolean isAtOrAfter(MemberPlace other) {
    if (end != 0 || other.end != 0) {
      return end > other.end || end == other.end;
    }
    int order = Memory.compare(address, length, other.address, other.length);
    return order > 0 || (order == 0 && whenEqual >= other.whenEqual);
  }

  @Override
  public int compareTo(long item) {
    if (end != 0) {
      return end;
    }
    int order = Memory.compare(address, length, ScoredItem.address(item), ScoredItem.length(item));
    return order == 0 ? whenEqual : order;
  }

  /**
   * Returns a negative value if this bound is before the member, a positive value if it is after.
   */
  int compareTo(Element member) {
    if (end != 0) {
      return end;
    }
    int order = -compare(member, address, length);
    return order == 0 ? whenEqual : order;
  }

  /** Compares an element's string form with a byte range, like memcmp. */
  static int compare(Element element, long otherAddress, int otherLength) {
    if (!element.isInteger()) {
      return Memory.compare(element.address(), element.length(), otherAddress, otherLength);
    }
    long number = element.integer();
    int digits = element.length();
    long rest = number;
    int order = 0;
    // Iterate from the last digit to the first, so that the leftmost difference wins.
    for (int i = digits - 1; i >= 0; i--) {
      long tens = rest / 10;
      int c = i == 0 && number < 0 ? '-' : '0' + (int) Math.abs(rest - tens * 10);
      rest = tens;
      if (i < otherLength) {
        int difference = c - (Memory.getByte(otherAddress + i) & 0xFF);
        order = difference != 0 ? difference : order;
      }
    }
    assert digits == Decimal.length(number);
    return order != 0 ? order : Integer.compare(digits, otherLength);
  }
}
