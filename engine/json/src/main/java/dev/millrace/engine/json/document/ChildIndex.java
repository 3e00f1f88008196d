package dev.millrace.engine.json.document;

import dev.millrace.engine.json.text.Rows;
import dev.millrace.engine.memory.Memory;

/**
 * A temporary hash index of the children of arrays and objects that one command searches
 * repeatedly. A container is indexed once scanning it has cost more than indexing would. This keeps
 * the total search time linear.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
final class ChildIndex implements AutoCloseable {

  private static final int CONTAINER = 0;

  /**
   * The key column. It holds an array index, a member name's hash, {@link #SIZE} or {@link #STEPS}.
   */
  private static final int KEY = 1;

  private static final int VALUE = 2;

  private static final int SIZE = -1;
  private static final int STEPS = -2;

  private static final int SHORT_SEARCH_STEPS = 256;
  private static final int STEPS_MIN = 16 << 10;
  private static final int SLOTS_MIN = 64;
  private static final int ENTRIES_MAX = 8 << 20;

  private final Document document;
  private Rows slots = new Rows(3);
  private Rows spare = new Rows(3);
  private int entries;
  private long totalSteps;

  ChildIndex(Document document) {
    this.document = document;
  }

  /** How many children a container has; {@link Document#NONE} if it is not indexed. */
  int size(int container) {
    return get(container, SIZE);
  }

  /** Looks up an element of an indexed array; see {@link Document#element}. */
  int element(int array, int index) {
    return get(array, index);
  }

  /** Looks up a member of an indexed object; see {@link Document#member}. */
  int member(int object, long name, int nameBytes) {
    int key = hash(name, nameBytes);
    for (int slot = find(object, key, home(object, key)); ; slot = find(object, key, next(slot))) {
      int found = slots.get(slot, VALUE);
      if (found == Document.NONE
          || (document.memberValue(found) - found == nameBytes
              && Memory.equal(document.address(found), name, nameBytes))) {
        return found;
      }
    }
  }

  /** Records the cost of scanning a container, and indexes the container once that pays off. */
  void searched(int container, long steps) {
    totalSteps += steps;
    if (steps <= SHORT_SEARCH_STEPS || totalSteps < STEPS_MIN || entries >= ENTRIES_MAX) {
      return;
    }
    int before = get(container, STEPS);
    int total = Math.clamp(before + steps, 0, Integer.MAX_VALUE);
    if (before == Document.NONE) {
      add(container, STEPS, total);
      return;
    }
    slots.set(find(container, STEPS, home(container, STEPS)), VALUE, total);
    // Build the index if the scans so far have cost more than indexing would. Estimating the
    // indexing cost takes a scan of its own, so check only each time the total has doubled.
    if (total > STEPS_MIN
        && Integer.highestOneBit(total) > before
        && total > document.stepsToList(container)) {
      build(container);
    }
  }

  private void build(int container) {
    boolean isObject = document.kind(container) == Kind.OBJECT;
    int count = 0;
    for (int child = document.firstChild(container); child != Document.NONE; count++) {
      int value = isObject ? document.memberValue(child) : child;
      add(container, isObject ? hash(document.address(child), value - child) : count, child);
      if (entries >= ENTRIES_MAX) {
        return;
      }
      child = document.nextChild(value);
    }
    add(container, SIZE, count);
  }

  private static int hash(long name, int bytes) {
    return (int) Memory.hash(name, bytes) & Integer.MAX_VALUE;
  }

  private int get(int container, int key) {
    return entries == 0
        ? Document.NONE
        : slots.get(find(container, key, home(container, key)), VALUE);
  }

  /**
   * Probes linearly from the given slot, and returns the first slot that has the key or is free.
   */
  private int find(int container, int key, int slot) {
    while (slots.get(slot, VALUE) != Document.NONE
        && (slots.get(slot, CONTAINER) != container || slots.get(slot, KEY) != key)) {
      slot = next(slot);
    }
    return slot;
  }

  private int home(int container, int key) {
    long mixed = (((long) container << Integer.SIZE) + key) * 0x9e3779b97f4a7c15L;
    return (int) ((mixed >>> Integer.SIZE) * slots.count() >>> Integer.SIZE);
  }

  private int next(int slot) {
    return slot + 1 & slots.count() - 1;
  }

  private void add(int container, int key, int value) {
    if (2 * entries >= slots.count()) {
      grow();
    }
    entries++;
    put(container, key, value);
  }

  private void put(int container, int key, int value) {
    int slot = home(container, key);
    while (slots.get(slot, VALUE) != Document.NONE) {
      slot = next(slot);
    }
    slots.set(slot, CONTAINER, container);
    slots.set(slot, KEY, key);
    slots.set(slot, VALUE, value);
  }

  private void grow() {
    Rows old = slots;
    slots = spare;
    spare = old;
    slots.fill(Math.max(SLOTS_MIN, 2 * old.count()));
    for (int slot = 0; slot < old.count(); slot++) {
      if (old.get(slot, VALUE) != Document.NONE) {
        put(old.get(slot, CONTAINER), old.get(slot, KEY), old.get(slot, VALUE));
      }
    }
    old.clear();
  }

  void clear() {
    entries = 0;
    totalSteps = 0;
    slots.clear();
  }

  @Override
  public void close() {
    slots.close();
    spare.close();
  }
}
