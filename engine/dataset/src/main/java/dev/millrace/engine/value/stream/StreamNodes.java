package dev.millrace.engine.value.stream;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.struct.Listpack;
import dev.millrace.engine.value.EncodingLimits;

/**
 * The nodes that hold a stream's entries. A node is one memory block with an ID and a listpack. The
 * listpack has exactly Redis's format.
 *
 * <pre>
 *   node      | millis | sequence | listpack |      16-byte ID of the node's original first entry
 *   listpack  | master entry | entry | entry | ...
 *   master    | entries | entries deleted | n | field 1 | ... | field n | 0 |
 *   entry     | flags | millis delta | sequence delta | content | parts |    deltas from the node ID
 *   content   with SAME_FIELDS: | value 1 | ... | value n |     for the master's fields
 *             else:             | n | field 1 | value 1 | ... | field n | value n |
 *   parts     number of preceding elements in the entry, for reverse traversal
 * </pre>
 *
 * <p>Deleting an entry only flags it. The entry stays in the listpack until its whole node is
 * removed. In a long stream, {@link #purge} may remove it earlier.
 *
 * <p>Owned by: executor thread.
 */
final class StreamNodes {
  /** The size of the stream ID at the start of each node. The listpack follows the ID. */
  static final int ID_BYTES = 16;

  static final int DELETED = 1;
  static final int SAME_FIELDS = 2;

  /**
   * Maximum total size of an entry's fields and values; also the node size limit if none is
   * configured.
   */
  static final long TEXT_BYTES_MAX = 1L << 30;

  static final int ENTRY_HEAD = 3;

  /**
   * Deleted entries are removed from their listpacks ({@link #purge}) only if the stream has at
   * least this many nodes. In a smaller stream, the listpacks stay byte-identical to those of
   * Redis.
   */
  private static final int PURGED_NODES_MIN = 64;

  private final SlabAllocator memory;
  private final EncodingLimits settings;
  private final IdTree nodes;
  private final StreamWalks walks;
  private final RadixShape shape = new RadixShape();
  private final Element element = new Element();

  StreamNodes(SlabAllocator memory, EncodingLimits settings, StreamWalks walks) {
    this.walks = walks;
    this.memory = memory;
    this.settings = settings;
    this.nodes = new IdTree(memory);
  }

  static long listpack(long node) {
    return node + ID_BYTES;
  }

  /** Opens the stream's node tree. The view is valid until another stream is opened. */
  IdTree of(long stream) {
    return nodes.open(stream, stream + StreamHead.NODES);
  }

  long integer(long lp, int pos) {
    Listpack.read(lp, pos, element);
    return element.integer();
  }

  /** Entries in a node that are not deleted. */
  long entries(long node) {
    long lp = listpack(node);
    return integer(lp, Listpack.first(lp));
  }

  /**
   * Call before modifying a node's listpack, so that a running snapshot can save the node first.
   */
  void aboutToChange(long stream, long node) {
    walks.aboutToChangeNode(stream + StreamHead.NODES, node);
  }

  /** Appends an entry, whose ID must be greater than all existing IDs. */
  void append(long stream, long millis, long sequence, StreamFields fields) {
    of(stream);
    long node = nodes.last();
    boolean sameFields = true;
    // Start a new node if the last one is full. The new node takes this entry's ID, and node IDs
    // must be unique. If a node already has this ID, append to the full node instead. That happens
    // when a client deletes an entry and reuses its ID after XSETID.
    if (node == 0 || (isFull(node, textBytes(fields)) && nodes.find(millis, sequence) == 0)) {
      node = create(stream, millis, sequence, fields);
    } else {
      aboutToChange(stream, node);
      sameFields = hasFields(node, fields);
      node = reserveEntry(stream, node, entryBytes(node, millis, sequence, fields, sameFields));
    }
    write(node, millis, sequence, fields, sameFields);
  }

  static long textBytes(StreamFields fields) {
    long bytes = 0;
    for (int i = 0; i < 2 * fields.fields(); i++) {
      bytes += fields.length(i);
    }
    return bytes;
  }

  private boolean isFull(long node, long textBytes) {
    long lp = listpack(node);
    long maxBytes = settings.streamNodeMaxBytes();
    if (maxBytes == 0 || maxBytes > TEXT_BYTES_MAX) {
      maxBytes = TEXT_BYTES_MAX;
    }
    if (Listpack.bytes(lp) + textBytes >= maxBytes) {
      return true;
    }
    long maxEntries = settings.streamNodeMaxEntries();
    int first = Listpack.first(lp);
    return maxEntries > 0
        && integer(lp, first) + integer(lp, Listpack.next(lp, first)) >= maxEntries;
  }

  private boolean hasFields(long node, StreamFields fields) {
    long lp = listpack(node);
    int pos = Listpack.next(lp, Listpack.next(lp, Listpack.first(lp)));
    if (integer(lp, pos) != fields.fields()) {
      return false;
    }
    for (int i = 0; i < fields.fields(); i++) {
      pos = Listpack.next(lp, pos);
      Listpack.read(lp, pos, element);
      if (!element.equalTo(fields.address(2 * i), fields.length(2 * i))) {
        return false;
      }
    }
    return true;
  }

  /** Bytes an entry takes in a node. */
  private static int entryBytes(
      long node, long millis, long sequence, StreamFields fields, boolean sameFields) {
    int bytes =
        Listpack.encodedBytes(sameFields ? SAME_FIELDS : 0)
            + Listpack.encodedBytes(millis - IdTree.millisOf(node))
            + Listpack.encodedBytes(sequence - IdTree.sequenceOf(node))
            + Listpack.encodedBytes(parts(fields, sameFields));
    if (!sameFields) {
      bytes += Listpack.encodedBytes(fields.fields());
    }
    for (int i = sameFields ? 1 : 0; i < 2 * fields.fields(); i += sameFields ? 2 : 1) {
      bytes += Listpack.encodedBytes(fields.address(i), fields.length(i));
    }
    return bytes;
  }

  private static int parts(StreamFields fields, boolean sameFields) {
    return ENTRY_HEAD + (sameFields ? fields.fields() : 2 * fields.fields() + 1);
  }

  /**
   * Creates a node and writes its header, which Redis calls the master entry. Also reserves space
   * for the first stream entry, which the caller must write.
   */
  private long create(long stream, long millis, long sequence, StreamFields fields) {
    int bytes =
        Listpack.EMPTY_BYTES
            + 2 * Listpack.encodedBytes(0)
            + Listpack.encodedBytes(1)
            + Listpack.encodedBytes(fields.fields());
    for (int i = 0; i < fields.fields(); i++) {
      bytes += Listpack.encodedBytes(fields.address(2 * i), fields.length(2 * i));
    }
    bytes +=
        Listpack.encodedBytes(SAME_FIELDS)
            + 2 * Listpack.encodedBytes(0)
            + Listpack.encodedBytes(parts(fields, true));
    for (int i = 0; i < fields.fields(); i++) {
      bytes += Listpack.encodedBytes(fields.address(2 * i + 1), fields.length(2 * i + 1));
    }
    long node = memory.allocate(ID_BYTES + bytes);
    Memory.putLong(node, millis);
    Memory.putLong(node + 8, sequence);
    long lp = listpack(node);
    Listpack.create(lp);
    Listpack.insert(lp, Listpack.end(lp), 1);
    Listpack.insert(lp, Listpack.end(lp), 0);
    Listpack.insert(lp, Listpack.end(lp), fields.fields());
    for (int i = 0; i < fields.fields(); i++) {
      Listpack.insert(lp, Listpack.end(lp), fields.address(2 * i), fields.length(2 * i));
    }
    Listpack.insert(lp, Listpack.end(lp), 0);
    link(stream, node);
    return node;
  }

  /** Inserts a new node. The stream must have been opened with {@link #of}. */
  boolean link(long stream, long node) {
    int addedNodes = shape.difference(nodes, IdTree.millisOf(node), IdTree.sequenceOf(node));
    if (!nodes.insert(node)) {
      return false;
    }
    walks.added(stream + StreamHead.NODES, node);
    StreamHead.addUsedBytes(stream, memory.accountedBytesOf(node));
    StreamHead.radixNodes(stream, StreamHead.radixNodes(stream) + addedNodes);
    return true;
  }

  /** Increments the last node's entry count and reserves space for the entry; returns the node. */
  private long reserveEntry(long stream, long node, int entryBytes) {
    long lp = listpack(node);
    int first = Listpack.first(lp);
    long entries = integer(lp, first) + 1;
    int growth = Listpack.replaceGrowth(lp, first, entries) + entryBytes;
    long grown = resize(stream, node, Listpack.bytes(lp) + (long) growth);
    Listpack.replace(listpack(grown), first, entries);
    return grown;
  }

  private static void write(
      long node, long millis, long sequence, StreamFields fields, boolean sameFields) {
    long lp = listpack(node);
    Listpack.insert(lp, Listpack.end(lp), sameFields ? SAME_FIELDS : 0);
    Listpack.insert(lp, Listpack.end(lp), millis - IdTree.millisOf(node));
    Listpack.insert(lp, Listpack.end(lp), sequence - IdTree.sequenceOf(node));
    if (!sameFields) {
      Listpack.insert(lp, Listpack.end(lp), fields.fields());
    }
    for (int i = sameFields ? 1 : 0; i < 2 * fields.fields(); i += sameFields ? 2 : 1) {
      Listpack.insert(lp, Listpack.end(lp), fields.address(i), fields.length(i));
    }
    Listpack.insert(lp, Listpack.end(lp), parts(fields, sameFields));
  }

  /**
   * Resizes a node to hold a listpack of the given size. The caller must have positioned the cursor
   * of {@link #nodes} on this node.
   *
   * @return the node, which may have moved
   */
  private long resize(long stream, long node, long listpackBytes) {
    long before = memory.accountedBytesOf(node);
    long resized = memory.reallocate(node, ID_BYTES + listpackBytes);
    StreamHead.addUsedBytes(stream, memory.accountedBytesOf(resized) - before);
    if (resized != node) {
      nodes.moved(resized);
    }
    return resized;
  }

  /** Marks an entry as deleted, or removes the node if this was its last live entry. */
  void delete(long stream, long inNode, int flagsPosition) {
    of(stream);
    long millis = IdTree.millisOf(inNode);
    long sequence = IdTree.sequenceOf(inNode);
    long node = nodes.floor(millis, sequence);
    assert node == inNode : "a node that is not in its stream";
    if (entries(node) <= 1) {
      remove(stream, node);
    } else {
      aboutToChange(stream, node);
      mark(listpack(node), flagsPosition);
      recount(stream, node, 1);
      if (StreamHead.nodes(stream) >= PURGED_NODES_MIN) {
        purgeIfSparse(stream, nodes.floor(millis, sequence));
      }
    }
    StreamHead.length(stream, StreamHead.length(stream) - 1);
  }

  /**
   * Calls {@link #purge} if at least a third of the node's entries are marked as deleted. The
   * cursor of {@link #nodes} must be on this node.
   *
   * <p>The stream's last node is never purged. Purging would make room in it for more entries, and
   * so change where the next node begins.
   */
  private void purgeIfSparse(long stream, long node) {
    long lp = listpack(node);
    long deleted = integer(lp, Listpack.next(lp, Listpack.first(lp)));
    if (2 * deleted >= entries(node) && nodes.next() != 0) {
      nodes.previous();
      purge(lp);
      resize(stream, node, Listpack.bytes(lp));
    }
  }

  /**
   * Removes deleted entries from a node's listpack.
   *
   * <p>If the node's last entry is deleted, only its content is removed. Its ID must stay, because
   * XTRIM MINID checks each node's last ID and must stop at the same node as in Redis.
   */
  private void purge(long lp) {
    int deletedPosition = Listpack.next(lp, Listpack.first(lp));
    long deleted = integer(lp, deletedPosition);
    int fieldsPosition = Listpack.next(lp, deletedPosition);
    int firstEntry = fieldsPosition;
    for (long i = integer(lp, fieldsPosition) + 2; i > 0; i--) {
      firstEntry = Listpack.next(lp, firstEntry);
    }
    // Iterate backward, so that removals do not shift the unvisited positions.
    int entry = entryEndingAt(lp, Listpack.last(lp));
    if ((integer(lp, entry) & DELETED) != 0) {
      blankLastEntry(lp, entry);
    }
    while (entry != firstEntry) {
      int partsPosition = Listpack.previous(lp, entry);
      entry = entryEndingAt(lp, partsPosition);
      if ((integer(lp, entry) & DELETED) != 0) {
        Listpack.remove(lp, entry, (int) integer(lp, partsPosition) + 1);
        deleted--;
      }
    }
    Listpack.replace(lp, deletedPosition, deleted);
  }

  /**
   * Shrinks a node's last entry, which is deleted but must keep its ID. Each field and value is
   * replaced with 0, the smallest listpack element.
   */
  private void blankLastEntry(long lp, int flagsPosition) {
    int head = (integer(lp, flagsPosition) & SAME_FIELDS) != 0 ? ENTRY_HEAD : ENTRY_HEAD + 1;
    int position = Listpack.last(lp);
    for (long texts = integer(lp, position) - head; texts > 0; texts--) {
      position = Listpack.previous(lp, position);
      Listpack.replace(lp, position, 0);
    }
  }

  /**
   * Returns the listpack position at which a stream entry starts, given the position of its last
   * element.
   */
  private int entryEndingAt(long lp, int partsPosition) {
    int position = partsPosition;
    for (long parts = integer(lp, partsPosition); parts > 0; parts--) {
      position = Listpack.previous(lp, position);
    }
    return position;
  }

  /** Sets the deleted flag of an entry; the listpack keeps its length. */
  void mark(long lp, int flagsPosition) {
    Listpack.replace(lp, flagsPosition, integer(lp, flagsPosition) | DELETED);
  }

  /**
   * Updates a node's counts of live and deleted entries.
   *
   * @param deleted how many entries were just marked as deleted
   */
  void recount(long stream, long node, long deleted) {
    long lp = listpack(node);
    int first = Listpack.first(lp);
    long entries = integer(lp, first) - deleted;
    long totalDeleted = integer(lp, Listpack.next(lp, first)) + deleted;
    int growth = Listpack.replaceGrowth(lp, Listpack.next(lp, first), totalDeleted);
    long at = growth > 0 ? resize(stream, node, Listpack.bytes(lp) + (long) growth) : node;
    Listpack.replace(listpack(at), first, entries);
    Listpack.replace(listpack(at), Listpack.next(listpack(at), first), totalDeleted);
  }

  /** Removes and frees a node. The stream must have been opened with {@link #of}. */
  void remove(long stream, long node) {
    nodes.remove(node);
    int removedNodes = shape.difference(nodes, IdTree.millisOf(node), IdTree.sequenceOf(node));
    StreamHead.radixNodes(stream, StreamHead.radixNodes(stream) - removedNodes);
    StreamHead.addUsedBytes(stream, -memory.accountedBytesOf(node));
    walks.freeNode(stream + StreamHead.NODES, node);
  }

  /** Frees some nodes of a deleted stream; returns whether more remain. */
  boolean freeSome(long stream, long effort, EntryVisitor free) {
    return of(stream).freeSome(effort, free);
  }
}
