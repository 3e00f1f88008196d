package dev.millrace.engine.value.set;

import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.DictWalks;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.value.ItemTable;

/**
 * A temporary set that is not stored under a key, used for the result of a union or to detect
 * duplicates. {@link SetType#store} turns it into a key's value.
 *
 * <p>Owned by: executor thread.
 */
public final class MemberSet implements AutoCloseable {
  final ItemTable table;
  private final SlabAllocator memory;
  private final long text;
  private final Element visited = new Element();
  private final EntryVisitor visitItem = this::visitItem;
  private MemberVisitor visitor = member -> {};
  private boolean numbersOnly = true;
  private long largest;
  private int longest;

  public MemberSet(SlabAllocator memory) {
    this.memory = memory;
    this.text = memory.allocate(Decimal.MAX_LENGTH);
    this.table = new ItemTable(memory, MemberItem.KEYS, new DictWalks());
    table.create(0);
  }

  /** Presizes the table for the expected number of members, to avoid repeated resizing. */
  public void presize(long members) {
    table.dict.reserve(members);
  }

  /** Adds the element as a string; returns false if it is already present. */
  public boolean add(Element member) {
    long address = textOf(member);
    int length = member.length();
    long hash = Memory.hash(address, length);
    if (table.dict.find(address, length, hash) != 0) {
      return false;
    }
    numbersOnly = numbersOnly && Decimal.isLong(address, length);
    table.insert(MemberItem.create(memory, address, length), hash);
    largest = Math.max(largest, table.dict.size());
    longest = Math.max(longest, length);
    return true;
  }

  /** Removes the element; returns false if it is not present. */
  public boolean remove(Element member) {
    return table.remove(textOf(member), member.length());
  }

  private long textOf(Element member) {
    if (!member.isInteger()) {
      return member.address();
    }
    member.copyTo(text);
    return text;
  }

  public long size() {
    return table.dict.size();
  }

  /** Visits every member, in unspecified order. */
  public void forEach(MemberVisitor to) {
    visitor = to;
    table.dict.forEach(visitItem);
  }

  private void visitItem(long item) {
    visited.string(MemberItem.address(item), MemberItem.length(item));
    visitor.visit(visited);
  }

  /** Whether the set has only ever held integers, and never more than {@code maxSize} at a time. */
  boolean wasNumbersOnly(long maxSize) {
    return numbersOnly && largest <= maxSize;
  }

  /** Length of the longest member ever added. */
  int longest() {
    return longest;
  }

  /**
   * Call after a keyspace entry has taken ownership of this set's table. Replaces the table with an
   * empty one, so that {@link #close} does not free the entry's data.
   */
  void detachTable() {
    table.create(0);
  }

  @Override
  public void close() {
    table.discard();
    memory.free(text);
  }
}
