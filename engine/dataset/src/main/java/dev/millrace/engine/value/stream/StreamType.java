package dev.millrace.engine.value.stream;

import dev.millrace.engine.keyspace.CompactionCursor;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.LazyFree;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.struct.Listpack;
import dev.millrace.engine.struct.Walk;
import dev.millrace.engine.value.EncodingLimits;
import dev.millrace.engine.value.SliceSink;
import dev.millrace.engine.value.StoredType;
import dev.millrace.engine.value.ValueLoader;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;

/**
 * The stream type: a tree of nodes ordered by ID (see {@link StreamNodes}), and consumer groups
 * (see {@link StreamGroups}). The key's entry holds the address of the {@link StreamHead}. That
 * address identifies the stream and changes only between commands.
 *
 * <p>Owned by: executor thread.
 */
public final class StreamType implements StoredType, ValueLoader {
  private static final int INLINE_BYTES = 8;
  private static final int ENCODING = 0;
  private static final int FREES_PER_STEP = 8;

  private final SlabAllocator memory;
  private final LazyFree lazyFree;
  private final StreamNodes nodes;
  private final StreamTrim trim;
  private final StreamGroups groups;
  private final StreamCursor cursor;
  private final StreamProducers producers;
  private final StreamRdb rdb;
  private final StreamWalks walks;
  private final StreamSaving saving;
  private final StreamCompaction compaction;
  private final EntryVisitor free;

  /** Creates the type; {@code settings} supplies the node size limits. */
  public StreamType(SlabAllocator memory, EncodingLimits settings, LazyFree lazyFree) {
    this.memory = memory;
    this.lazyFree = lazyFree;
    this.walks = new StreamWalks(memory);
    this.nodes = new StreamNodes(memory, settings, walks);
    this.trim = new StreamTrim(nodes);
    this.groups = new StreamGroups(memory, walks);
    this.cursor = new StreamCursor(memory);
    this.producers = new StreamProducers(memory, settings);
    StreamProducersRdb producersRdb = new StreamProducersRdb(memory, producers);
    this.rdb = new StreamRdb(memory, nodes, groups, producersRdb);
    this.saving = new StreamSaving(memory, groups, producersRdb, walks);
    this.compaction = new StreamCompaction(memory);
    this.free = memory::free;
  }

  /** Returns the stream stored in a keyspace entry, for reading. */
  public static long of(long entry) {
    return Memory.getLong(Entry.inlineAddress(entry));
  }

  /** Returns the stream stored in a keyspace entry, and prepares the key for modification. */
  public long forWriting(Database database, long entry, long hash) {
    database.aboutToChange(hash);
    return of(entry);
  }

  /** Creates an empty stream under a new key, and returns the stream. */
  public long create(Database database, long keyAddress, int keyLength, long hash) {
    long stream = createHead();
    put(database, keyAddress, keyLength, hash, stream, Database.NO_EXPIRY);
    return stream;
  }

  private long createHead() {
    long stream = memory.allocate(StreamHead.BYTES);
    StreamHead.create(stream);
    StreamHead.addUsedBytes(stream, memory.accountedBytesOf(stream));
    return stream;
  }

  private static long put(
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long stream,
      long expireAtMillis) {
    long entry =
        database.put(
            keyAddress,
            keyLength,
            hash,
            Entry.STREAM,
            ENCODING,
            true,
            INLINE_BYTES,
            expireAtMillis);
    Memory.putLong(Entry.inlineAddress(entry), stream);
    return entry;
  }

  /** Creates a reusable cursor. Each use site needs its own. */
  public StreamCursor newCursor() {
    return new StreamCursor(memory);
  }

  /** Returns the accessor for consumer groups, shared by all streams. */
  public StreamGroups groups() {
    return groups;
  }

  /** Returns the accessor for idempotency records, shared by all streams. */
  public StreamProducers producers() {
    return producers;
  }

  /**
   * Finds the first entry whose ID is at least {@code from}, and counts the live entries in its
   * node.
   *
   * @param last receives the ID of the node's last entry, even if that entry is marked as deleted
   * @return the count, or 0 if no entry was found
   */
  public long nodeFrom(long stream, StreamId from, StreamId last) {
    cursor.forward(stream, from.millis, from.sequence, StreamId.MAX, StreamId.MAX);
    if (!cursor.next()) {
      return 0;
    }
    last.set(trim.lastOf(cursor.node()));
    if (last.compareTo(cursor.millis(), cursor.sequence()) < 0) {
      // The IDs of a file are not checked for order, and the caller must advance.
      last.set(cursor.millis(), cursor.sequence());
    }
    return nodes.entries(cursor.node());
  }

  /** Whether an entry with these fields is too long for a node. */
  public static boolean isTooLong(StreamFields fields) {
    return StreamNodes.textBytes(fields) > StreamNodes.TEXT_BYTES_MAX;
  }

  /** Adds an entry, whose ID must be above the last one. */
  public void append(long stream, long millis, long sequence, StreamFields fields) {
    assert StreamId.compare(
            millis, sequence, StreamHead.lastMillis(stream), StreamHead.lastSequence(stream))
        > 0;
    nodes.append(stream, millis, sequence, fields);
    StreamHead.added(stream, StreamHead.added(stream) + 1);
    StreamHead.last(stream, millis, sequence);
    StreamHead.length(stream, StreamHead.length(stream) + 1);
    if (StreamHead.length(stream) == 1) {
      StreamHead.first(stream, millis, sequence);
    }
  }

  /** Whether there is an entry with this ID. */
  public boolean contains(long stream, long millis, long sequence) {
    cursor.exactly(stream, millis, sequence);
    return cursor.next();
  }

  /** Reads the ID of the last live entry, or 0-0 if there is none. */
  public void lastEntry(long stream, StreamId into) {
    cursor.backward(stream, 0, 0, StreamId.MAX, StreamId.MAX);
    if (cursor.next()) {
      into.set(cursor.millis(), cursor.sequence());
    } else {
      into.setMin();
    }
  }

  /**
   * Reads the ID of the first entry in the stream's first node, even if that entry has been
   * deleted. If the stream has no nodes, the result is the highest possible ID.
   */
  public void oldestEntry(long stream, StreamId into) {
    long node = nodes.of(stream).first();
    if (node == 0) {
      into.setMax();
    } else {
      into.set(IdTree.millisOf(node), IdTree.sequenceOf(node));
    }
  }

  /**
   * Deletes an entry by ID. Call {@link #entriesDeleted} once after a batch of deletions.
   *
   * @return false if no entry has this ID
   */
  public boolean delete(long stream, long millis, long sequence) {
    cursor.exactly(stream, millis, sequence);
    if (!cursor.next()) {
      return false;
    }
    nodes.delete(stream, cursor.node(), cursor.flagsPosition());
    if (StreamId.compare(
            millis, sequence, StreamHead.deletedMillis(stream), StreamHead.deletedSequence(stream))
        > 0) {
      StreamHead.deleted(stream, millis, sequence);
    }
    return true;
  }

  /** Recomputes the first entry ID after deletions. */
  public void entriesDeleted(long stream) {
    if (StreamHead.length(stream) == 0) {
      StreamHead.first(stream, 0, 0);
      return;
    }
    cursor.forward(stream, 0, 0, StreamId.MAX, StreamId.MAX);
    if (cursor.next()) {
      StreamHead.first(stream, cursor.millis(), cursor.sequence());
    }
  }

  /**
   * Sets the length to the number of entries. Old dumps may also count deleted ones, which a start
   * accepts and RESTORE does not.
   */
  public void recount(long stream) {
    long live = 0;
    IdTree tree = new IdTree(memory).open(stream, stream + StreamHead.NODES);
    for (long node = tree.first(); node != 0; node = tree.next()) {
      live += nodes.entries(node);
    }
    if (live != StreamHead.length(stream)) {
      StreamHead.length(stream, live);
      StreamHead.added(stream, Math.max(live, StreamHead.added(stream)));
      entriesDeleted(stream);
    }
  }

  /**
   * Removes the oldest entries until {@code entries} remain.
   *
   * @param approximately remove only whole nodes, which may leave extra entries
   * @param limit maximum number of entries to remove, or 0 for no limit
   * @return the number of entries removed
   */
  public long trimToLength(long stream, long entries, boolean approximately, long limit) {
    return trimmed(stream, trim.toLength(stream, entries, approximately, limit));
  }

  /** Like {@link #trimToLength}, but removes the entries before the given ID. */
  public long trimToId(long stream, long millis, long sequence, boolean approximately, long limit) {
    return trimmed(stream, trim.toId(stream, millis, sequence, approximately, limit));
  }

  private long trimmed(long stream, long removed) {
    if (removed > 0 || StreamHead.length(stream) == 0) {
      entriesDeleted(stream);
    }
    return removed;
  }

  /** Destroys a group. A large group is freed incrementally. */
  public void destroyGroup(long stream, long group) {
    long bytes = groups.usedBytes(stream, group);
    groups.remove(stream, group);
    StreamHead.addUsedBytes(stream, -bytes);
    walks.whenSaved(stream, () -> lazyFree.release(effort -> freeSomeOfGroup(group, effort)));
  }

  private boolean freeSomeOfGroup(long group, int effort) {
    for (int left = effort; left > 0; left -= FREES_PER_STEP) {
      if (!groups.freeSomeOf(0, group, FREES_PER_STEP)) {
        memory.free(group);
        return false;
      }
    }
    return true;
  }

  // StoredType implementation

  @Override
  public String name() {
    return "stream";
  }

  @Override
  public String encodingName(long entry) {
    return "stream";
  }

  @Override
  public long externalBytes(long entry) {
    return StreamHead.usedBytes(of(entry));
  }

  @Override
  public long freeEffort(long entry) {
    long stream = of(entry);
    long effort =
        StreamHead.nodes(stream)
            + StreamProducers.count(stream) * producers.recordsPerProducer(stream);
    for (long group = groups.first(stream);
        group != 0 && effort <= LazyFree.EAGER_EFFORT;
        group = groups.after(stream, group)) {
      effort += 1 + StreamGroups.freeEffort(group);
    }
    return effort;
  }

  @Override
  public boolean freeSome(long entry, int effort) {
    return freeSomeOf(of(entry), effort);
  }

  private boolean freeSomeOf(long stream, int effort) {
    if (nodes.freeSome(stream, effort, free) || producers.freeSome(stream, effort)) {
      return true;
    }
    for (int left = effort; left > 0; left -= FREES_PER_STEP) {
      if (!groups.freeSome(stream, FREES_PER_STEP)) {
        memory.free(stream);
        return false;
      }
    }
    return true;
  }

  @Override
  public boolean compact(long entry, CompactionCursor at, BlockMover mover) {
    return !isBeingSaved(entry) && compaction.step(entry, at, mover);
  }

  @Override
  public void duplicate(long from, long to) {
    long stream = of(from);
    long copy = createHead();
    Memory.putLong(Entry.inlineAddress(to), copy);
    IdTree source = new IdTree(memory).open(stream, stream + StreamHead.NODES);
    for (long node = source.first(); node != 0; node = source.next()) {
      long bytes = StreamNodes.ID_BYTES + (long) Listpack.bytes(StreamNodes.listpack(node));
      long nodeCopy = memory.allocate(bytes);
      Memory.copy(node, nodeCopy, bytes);
      nodes.of(copy);
      nodes.link(copy, nodeCopy);
    }
    StreamHead.length(copy, StreamHead.length(stream));
    StreamHead.last(copy, StreamHead.lastMillis(stream), StreamHead.lastSequence(stream));
    StreamHead.first(copy, StreamHead.firstMillis(stream), StreamHead.firstSequence(stream));
    StreamHead.deleted(copy, StreamHead.deletedMillis(stream), StreamHead.deletedSequence(stream));
    StreamHead.added(copy, StreamHead.added(stream));
    for (long group = groups.first(stream); group != 0; group = groups.after(stream, group)) {
      groups.copy(stream, group, copy);
    }
    producers.copy(stream, copy);
  }

  // RDB

  @Override
  public void save(long entry, ValueSink to) {
    saving.save(of(entry), to);
  }

  @Override
  public boolean isSavedInSlices(long entry, long bytesMax) {
    return externalBytes(entry) > bytesMax;
  }

  @Override
  public Walk startSaving(long entry, SliceSink to) {
    return saving.startSaving(of(entry), to);
  }

  @Override
  public boolean isBeingSaved(long entry) {
    return walks.isBeingSaved(of(entry));
  }

  @Override
  public boolean reads(int rdbType) {
    return rdbType == StreamRdb.TYPE_V1
        || rdbType == StreamRdb.TYPE_V2
        || rdbType == StreamRdb.TYPE_V3
        || rdbType == StreamRdb.TYPE_V4
        || rdbType == StreamRdb.TYPE_V5;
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
    long stream = createHead();
    boolean loaded = false;
    try {
      rdb.load(rdbType, from, stream);
      loaded = true;
    } finally {
      while (!loaded && freeSomeOf(stream, LazyFree.EAGER_EFFORT)) {
        // free the partially loaded stream
      }
    }
    return put(database, keyAddress, keyLength, hash, stream, expireAtMillis);
  }
}
