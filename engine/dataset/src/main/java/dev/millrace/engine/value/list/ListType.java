package dev.millrace.engine.value.list;

import dev.millrace.engine.keyspace.CompactionCursor;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.Listpack;
import dev.millrace.engine.struct.Quicklist;
import dev.millrace.engine.struct.QuicklistCursor;
import dev.millrace.engine.struct.QuicklistWalks;
import dev.millrace.engine.struct.Walk;
import dev.millrace.engine.value.EncodingLimits;
import dev.millrace.engine.value.SliceSink;
import dev.millrace.engine.value.StoredType;
import dev.millrace.engine.value.ValueLoader;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;

/**
 * The list type. A small list is a listpack inside the key's entry ({@link #PACKED}). A larger list
 * is a {@link Quicklist}, and the entry holds only the quicklist's state ({@link #QUICKLIST}).
 * Clients see a single-node list as "listpack".
 *
 * <p>A method that modifies a list returns the key's entry, which may have moved. If the list
 * becomes empty, the method deletes the key and returns 0. String arguments must not point into the
 * list's own memory.
 *
 * <p>Owned by: executor thread.
 */
public final class ListType implements StoredType, ValueLoader {
  /** Encoding: one listpack, inside the entry. */
  public static final int PACKED = 0;

  /** Encoding: a quicklist, whose state is stored in the entry. */
  public static final int QUICKLIST = 1;

  /**
   * The maximum size of a listpack that is stored inside the key's entry. A larger list becomes a
   * quicklist, and is converted back when it shrinks to half this size.
   */
  static final int INLINE_BYTES_MAX = 1024;

  /** Removing more nodes than this uses lazy freeing. */
  private static final int LAZY_FREE_NODES = 64;

  private static final int MEASURED_NODES_MAX = 256;

  private final SlabAllocator memory;
  private final EncodingLimits settings;
  private final QuicklistWalks walks = new QuicklistWalks();
  private final Quicklist list;

  // Used by keyspace callbacks such as freeSome(). They can run in the middle of a command, so they
  // cannot share the command's Quicklist object.
  private final Quicklist background;

  private final ListBuilder builder;
  private final ListLoader loader;
  private final Element element = new Element();
  private final QuicklistCursor cursor = new QuicklistCursor();
  private long removed;

  public ListType(SlabAllocator memory, EncodingLimits settings) {
    this.memory = memory;
    this.settings = settings;
    this.list = new Quicklist(memory, walks);
    this.background = new Quicklist(memory, walks);
    this.builder = new ListBuilder(memory, settings);
    this.loader = new ListLoader(memory);
  }

  // Reading

  /** Number of elements. */
  public long length(long entry) {
    long inline = Entry.inlineAddress(entry);
    return isPacked(entry) ? Listpack.count(inline) : Quicklist.length(inline);
  }

  /**
   * Positions a read cursor, which stays valid until any list is modified.
   *
   * @param index zero-based; negative values count from the end
   */
  public void seek(long entry, long index, QuicklistCursor at) {
    long inline = Entry.inlineAddress(entry);
    if (isPacked(entry)) {
      at.open(inline, index);
    } else {
      list.load(inline);
      at.open(list, index);
    }
  }

  private static boolean isPacked(long entry) {
    return Entry.encoding(entry) == PACKED;
  }

  // Adding

  /**
   * Pushes a string at the head or tail.
   *
   * @param entry the list, or 0 to create the key
   * @return the entry
   */
  public long push(
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long entry,
      boolean first,
      long address,
      int length) {
    applyLimits();
    int needed = Listpack.encodedBytes(address, length);
    long to = preparePush(database, keyAddress, keyLength, hash, entry, needed);
    if (isPacked(to)) {
      long lp = Entry.inlineAddress(to);
      Listpack.insert(lp, endPosition(lp, first), address, length);
    } else {
      list.push(first, address, length);
      list.store(Entry.inlineAddress(to));
    }
    return to;
  }

  /** Pushes an element that was read from another list. */
  public long push(
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long entry,
      boolean first,
      Element value) {
    return value.isInteger()
        ? push(database, keyAddress, keyLength, hash, entry, first, value.integer())
        : push(
            database, keyAddress, keyLength, hash, entry, first, value.address(), value.length());
  }

  private long push(
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long entry,
      boolean first,
      long number) {
    applyLimits();
    int needed = Listpack.encodedBytes(number);
    long to = preparePush(database, keyAddress, keyLength, hash, entry, needed);
    if (isPacked(to)) {
      long lp = Entry.inlineAddress(to);
      Listpack.insert(lp, endPosition(lp, first), number);
    } else {
      list.push(first, number);
      list.store(Entry.inlineAddress(to));
    }
    return to;
  }

  /**
   * Prepares a list for a push, and returns the key's entry. Creates the key if it is missing.
   * Otherwise, grows its listpack or opens its quicklist for writing.
   */
  private long preparePush(
      Database database, long keyAddress, int keyLength, long hash, long entry, int needed) {
    if (entry == 0) {
      return create(database, keyAddress, keyLength, hash, needed);
    }
    return isPacked(entry)
        ? growPacked(database, entry, hash, needed, 1)
        : openForWrite(database, entry, hash);
  }

  private long create(
      Database database, long keyAddress, int keyLength, long hash, int elementBytes) {
    int bytes = Listpack.EMPTY_BYTES + elementBytes;
    boolean packed = bytes <= INLINE_BYTES_MAX && list.allows(bytes, 1);
    long entry =
        database.put(
            keyAddress,
            keyLength,
            hash,
            Entry.LIST,
            packed ? PACKED : QUICKLIST,
            !packed,
            packed ? bytes : Quicklist.STATE_BYTES,
            Database.NO_EXPIRY);
    if (packed) {
      Listpack.create(Entry.inlineAddress(entry));
    } else {
      list.create();
    }
    return entry;
  }

  private static int endPosition(long lp, boolean first) {
    int position = first ? Listpack.first(lp) : 0;
    return position == 0 ? Listpack.end(lp) : position;
  }

  /** Grows the inline listpack, or converts it to a quicklist if it would exceed the limits. */
  private long growPacked(Database database, long entry, long hash, int growth, int more) {
    long lp = Entry.inlineAddress(entry);
    long bytes = (long) Listpack.bytes(lp) + growth;
    if (bytes <= INLINE_BYTES_MAX && list.allows(bytes, Listpack.count(lp) + (long) more)) {
      return database.resizeInline(entry, hash, (int) bytes);
    }
    list.create();
    list.appendListpack(lp);
    long moved = database.resizeInline(entry, hash, Quicklist.STATE_BYTES);
    database.encode(moved, hash, QUICKLIST, true);
    list.store(Entry.inlineAddress(moved));
    return moved;
  }

  /**
   * Opens the key's quicklist for writing through {@link #list}.
   *
   * <p>The order of the two calls matters. During {@link Database#aboutToChange}, a snapshot may
   * start saving this list. {@link Quicklist#load} then checks whether the list is being saved.
   */
  private long openForWrite(Database database, long entry, long hash) {
    database.aboutToChange(hash);
    list.load(Entry.inlineAddress(entry));
    return entry;
  }

  private void applyLimits() {
    list.limits(settings.listMaxListpackSize());
  }

  public ListBuilder builder() {
    return builder;
  }

  // Modification

  /**
   * Implements LSET.
   *
   * @return the entry, or 0 if the index is out of range and nothing has changed
   */
  public long set(Database database, long entry, long hash, long index, long address, int length) {
    seek(entry, index, cursor);
    if (!cursor.isOnElement()) {
      return 0;
    }
    applyLimits();
    long to = entry;
    if (isPacked(entry)) {
      long lp = Entry.inlineAddress(entry);
      int growth = Listpack.replaceGrowth(lp, cursor.position(), address, length);
      to = growPacked(database, entry, hash, Math.max(0, growth), 0);
      if (isPacked(to)) {
        Listpack.replace(Entry.inlineAddress(to), cursor.position(), address, length);
        return shrinkToFit(database, to, hash);
      }
      cursor.movedInto(list);
    } else {
      openForWrite(database, entry, hash);
    }
    list.replace(cursor, address, length);
    return writeBack(database, to, hash);
  }

  /**
   * LINSERT: inserts a string before or after the first element equal to {@code pivot}.
   *
   * @return the entry, or 0 if the pivot is not found and nothing has changed
   */
  public long insert(
      Database database,
      long entry,
      long hash,
      boolean before,
      long pivotAddress,
      int pivotLength,
      long address,
      int length) {
    seek(entry, 0, cursor);
    if (!find(true, pivotAddress, pivotLength)) {
      return 0;
    }
    applyLimits();
    long to = entry;
    if (isPacked(entry)) {
      to = growPacked(database, entry, hash, Listpack.encodedBytes(address, length), 1);
      long lp = Entry.inlineAddress(to);
      if (isPacked(to)) {
        int position = cursor.position();
        position += before ? 0 : Listpack.elementBytes(lp, position);
        Listpack.insert(lp, position, address, length);
        return to;
      }
      cursor.movedInto(list);
    } else {
      openForWrite(database, entry, hash);
    }
    list.insert(cursor, before, address, length);
    list.store(Entry.inlineAddress(to));
    return to;
  }

  /** Moves the cursor until its element equals a string; false if none does. */
  private boolean find(boolean forward, long address, int length) {
    if (forward) {
      cursor.advanceTo(address, length);
      return cursor.isOnElement();
    }
    for (; cursor.isOnElement(); cursor.previous()) {
      cursor.read(element);
      if (element.equalTo(address, length)) {
        return true;
      }
    }
    return false;
  }

  /**
   * LREM: removes elements equal to a string; {@link #removedCount} returns their number.
   *
   * @param count the maximum to remove from the head, or from the tail if negative; 0 for all
   * @return the entry, or 0 if the list has become empty
   */
  public long removeEqual(
      Database database, long entry, long hash, long count, long address, int length) {
    boolean forward = count >= 0;
    // Long.MIN_VALUE cannot be negated; treat it as unlimited, since no list is that long.
    long limit = count == 0 || count == Long.MIN_VALUE ? Long.MAX_VALUE : Math.abs(count);
    removed = 0;
    applyLimits();
    seek(entry, forward ? 0 : -1, cursor);
    long lp = isPacked(entry) ? Entry.inlineAddress(entry) : 0;
    while (removed < limit && find(forward, address, length)) {
      if (removed == 0 && lp == 0) {
        openForWrite(database, entry, hash);
      } else if (removed == 0) {
        database.aboutToChange(hash);
      }
      removed++;
      if (lp == 0) {
        list.remove(cursor, forward);
      } else {
        cursor.removeFromListpack(forward);
      }
    }
    if (removed == 0) {
      return entry;
    }
    return lp == 0 ? writeBack(database, entry, hash) : shrinkToFit(database, entry, hash);
  }

  /** How many elements {@link #removeEqual} removed. */
  public long removedCount() {
    return removed;
  }

  /**
   * Removes a range of elements.
   *
   * @param start non-negative index of the first element
   * @param count the number of elements, which must all exist
   * @return the entry, or 0 if the list has become empty
   */
  public long removeRange(Database database, long entry, long hash, long start, long count) {
    if (count == 0) {
      return entry;
    }
    if (count == length(entry)) {
      database.delete(entry, hash);
      return 0;
    }
    applyLimits();
    if (isPacked(entry)) {
      database.aboutToChange(hash);
      long lp = Entry.inlineAddress(entry);
      Listpack.remove(lp, Listpack.seek(lp, start), (int) count);
      return shrinkToFit(database, entry, hash);
    }
    openForWrite(database, entry, hash);
    list.removeRange(start, count);
    return writeBack(database, entry, hash);
  }

  /**
   * Implements LMOVE when the source and destination are the same list. Returns the key's entry.
   */
  public long rotate(Database database, long entry, long hash, boolean fromFirst, boolean toFirst) {
    if (fromFirst == toFirst || length(entry) == 1) {
      return entry;
    }
    seek(entry, fromFirst ? 0 : -1, cursor);
    cursor.read(element);
    long copy = 0;
    if (!element.isInteger()) {
      copy = memory.allocate(element.length());
      element.copyTo(copy);
    }
    long number = copy == 0 ? element.integer() : 0;
    int length = element.length();
    long to = removeRange(database, entry, hash, fromFirst ? 0 : length(entry) - 1, 1);
    if (copy == 0) {
      return push(database, 0, 0, hash, to, toFirst, number);
    }
    to = push(database, 0, 0, hash, to, toFirst, copy, length);
    memory.free(copy);
    return to;
  }

  /** Shrinks the entry to fit its listpack, or deletes the key if the list is empty. */
  private static long shrinkToFit(Database database, long entry, long hash) {
    long lp = Entry.inlineAddress(entry);
    if (Listpack.first(lp) == 0) {
      database.delete(entry, hash);
      return 0;
    }
    return database.resizeInline(entry, hash, Listpack.bytes(lp));
  }

  /**
   * Writes the modified quicklist back to its entry. An empty list is deleted, and a small one
   * becomes an inline listpack.
   */
  private long writeBack(Database database, long entry, long hash) {
    if (list.hasDetached()) {
      release(database);
    }
    list.store(Entry.inlineAddress(entry));
    if (list.length() == 0) {
      database.delete(entry, hash);
      return 0;
    }
    long lp = list.onlyListpack();
    if (lp == 0 || Listpack.bytes(lp) > INLINE_BYTES_MAX / 2) {
      return entry;
    }
    int bytes = Listpack.bytes(lp);
    long moved = database.resizeInline(entry, hash, bytes);
    database.encode(moved, hash, PACKED, false);
    Memory.copy(lp, Entry.inlineAddress(moved), bytes);
    list.freeSome(1);
    return moved;
  }

  private void release(Database database) {
    if (list.detachedNodes() <= LAZY_FREE_NODES) {
      list.freeDetached();
      return;
    }
    long rest = database.createDetached(Entry.LIST, QUICKLIST, Quicklist.STATE_BYTES);
    list.storeDetached(Entry.inlineAddress(rest));
    database.release(rest);
  }

  // ValueType implementation

  @Override
  public String name() {
    return "list";
  }

  @Override
  public String encodingName(long entry) {
    boolean oneListpack = isPacked(entry) || Quicklist.nodes(Entry.inlineAddress(entry)) == 1;
    return oneListpack && !settings.usesRedis70Names() && fitsOneNode(entry)
        ? "listpack"
        : "quicklist";
  }

  /**
   * Whether the whole list is one listpack that does not exceed {@code list-max-listpack-size}.
   * Counting nodes is not enough, because one large element can make a node exceed the limit.
   */
  private boolean fitsOneNode(long entry) {
    if (isPacked(entry)) {
      return true;
    }
    background.load(Entry.inlineAddress(entry));
    background.limits(settings.listMaxListpackSize());
    long lp = background.onlyListpack();
    return lp != 0 && background.allows(Listpack.bytes(lp), Listpack.count(lp));
  }

  @Override
  public long externalBytes(long entry) {
    background.load(Entry.inlineAddress(entry));
    return background.memoryBytes(MEASURED_NODES_MAX);
  }

  @Override
  public long freeEffort(long entry) {
    return Quicklist.nodes(Entry.inlineAddress(entry)) + 1;
  }

  @Override
  public boolean freeSome(long entry, int effort) {
    long state = Entry.inlineAddress(entry);
    background.load(state);
    boolean more = background.freeSome(effort);
    background.store(state);
    return more;
  }

  @Override
  public boolean compact(long entry, CompactionCursor at, BlockMover mover) {
    long state = Entry.inlineAddress(entry);
    background.load(state);
    boolean more = background.compact(at.position() == 0, mover);
    background.store(state);
    at.advance(at.position() + 1);
    return more;
  }

  @Override
  public void duplicate(long from, long to) {
    background.copyOf(Entry.inlineAddress(from));
    background.store(Entry.inlineAddress(to));
  }

  // RDB

  @Override
  public void save(long entry, ValueSink to) {
    ListLoader.save(isPacked(entry), Entry.inlineAddress(entry), to);
  }

  @Override
  public boolean isSavedInSlices(long entry, long bytesMax) {
    return !isPacked(entry)
        && (Quicklist.nodes(Entry.inlineAddress(entry)) > MEASURED_NODES_MAX
            || externalBytes(entry) > bytesMax);
  }

  @Override
  public Walk startSaving(long entry, SliceSink to) {
    return ListLoader.startSaving(Entry.inlineAddress(entry), walks, to);
  }

  @Override
  public boolean isBeingSaved(long entry) {
    return walks.isWalked(Entry.inlineAddress(entry));
  }

  @Override
  public boolean reads(int rdbType) {
    return ListLoader.reads(rdbType);
  }

  @Override
  public long load(
      int rdbType,
      ValueSource from,
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long expireAtMillis)
      throws IOException {
    Quicklist loaded = loader.load(rdbType, from, settings.listMaxListpackSize());
    return loaded.length() == 0
        ? 0
        : ListBuilder.put(loaded, database, keyAddress, keyLength, hash, expireAtMillis);
  }
}
