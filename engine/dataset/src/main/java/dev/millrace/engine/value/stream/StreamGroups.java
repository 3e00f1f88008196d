package dev.millrace.engine.value.stream;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Tree;

/**
 * Finds, creates and deletes consumer groups, consumers and pending entries, each identified by the
 * address of its block. Call {@link StreamType#forWriting} before any modification.
 *
 * <p>Owned by: executor thread.
 */
public final class StreamGroups {
  private final SlabAllocator memory;
  private final NameTree names;
  private final IdTree ids;
  private final IdTree others;
  private final StreamIdleIndex idle;
  private final StreamWalks walks;

  StreamGroups(SlabAllocator memory, StreamWalks walks) {
    this.walks = walks;
    this.memory = memory;
    this.names = new NameTree(memory);
    this.ids = new IdTree(memory);
    this.others = new IdTree(memory);
    this.idle = new StreamIdleIndex(memory);
  }

  /** Returns the accessor for each group's index of pending entries by idle time. */
  public StreamIdleIndex idleIndex() {
    return idle;
  }

  // Groups

  /** The group of that name, or 0. */
  public long find(long stream, long nameAddress, int nameLength) {
    return StreamHead.groups(stream) == 0 ? 0 : groupsOf(stream).find(nameAddress, nameLength);
  }

  /** The first group by name, or 0. */
  public long first(long stream) {
    return groupsOf(stream).first();
  }

  /** The group after this one, or 0. */
  public long after(long stream, long group) {
    return groupsOf(stream).after(group);
  }

  /** Creates a group. The name must not exist yet. */
  public long create(
      long stream,
      long nameAddress,
      int nameLength,
      long lastMillis,
      long lastSequence,
      long entriesRead) {
    long group = memory.allocate(StreamGroup.NAME + (long) nameLength);
    StreamGroup.create(group, nameAddress, nameLength);
    StreamGroup.last(group, lastMillis, lastSequence);
    StreamGroup.entriesRead(group, entriesRead);
    account(stream, group);
    groupsOf(stream).insert(group);
    return group;
  }

  /**
   * Builds the group's {@link StreamIdleIndex} if it has none.
   *
   * @return the group, which moves to a larger block when the index is added
   */
  public long ensureIndexed(long stream, long group) {
    if (StreamGroup.isIndexed(group)) {
      return group;
    }
    int nameLength = StreamGroup.nameLength(group);
    long grown = memory.allocate(StreamGroup.NAME_IF_INDEXED + (long) nameLength);
    Memory.copy(group, grown, StreamGroup.IDLE_INDEX);
    Memory.fill(grown + StreamGroup.IDLE_INDEX, Tree.STATE_BYTES, (byte) 0);
    NameTree.name(grown, StreamGroup.NAME_IF_INDEXED, StreamGroup.nameAddress(group), nameLength);
    account(stream, grown);
    walks.moved(group + StreamGroup.PENDING, grown + StreamGroup.PENDING);
    groupsOf(stream).remove(group);
    groupsOf(stream).insert(grown);
    free(stream, group);
    indexFrom(stream, grown, 0, 0);
    return grown;
  }

  /**
   * Adds the pending entries from the given ID onward to the group's {@link StreamIdleIndex}. Does
   * nothing if the group has no index.
   */
  public void indexFrom(long stream, long group, long millis, long sequence) {
    long pending = StreamGroup.isIndexed(group) ? pendingFrom(stream, group, millis, sequence) : 0;
    for (; pending != 0; pending = nextPending()) {
      idle.add(stream, group, pending);
    }
  }

  /** Unlinks a group from its stream; {@link #freeSome} frees its contents. */
  void remove(long stream, long group) {
    groupsOf(stream).remove(group);
  }

  private NameTree groupsOf(long stream) {
    return names.open(stream, stream + StreamHead.GROUPS);
  }

  private NameTree consumersOf(long stream, long group) {
    return names.open(stream, group + StreamGroup.CONSUMERS);
  }

  private void account(long stream, long block) {
    StreamHead.addUsedBytes(stream, memory.accountedBytesOf(block));
  }

  private void free(long stream, long block) {
    StreamHead.addUsedBytes(stream, -memory.accountedBytesOf(block));
    memory.free(block);
  }

  // Consumers

  /** The consumer of that name, or 0. */
  public long findConsumer(long stream, long group, long nameAddress, int nameLength) {
    return consumersOf(stream, group).find(nameAddress, nameLength);
  }

  /** The first consumer by name, or 0. */
  public long firstConsumer(long stream, long group) {
    return consumersOf(stream, group).first();
  }

  /** The consumer after this one, or 0. */
  public long consumerAfter(long stream, long group, long consumer) {
    return consumersOf(stream, group).after(consumer);
  }

  /** Creates a consumer. The name must not exist yet. */
  public long createConsumer(
      long stream, long group, long nameAddress, int nameLength, long seenMillis) {
    long consumer = memory.allocate(StreamConsumer.NAME + (long) nameLength);
    StreamConsumer.create(consumer, nameAddress, nameLength, seenMillis);
    account(stream, consumer);
    consumersOf(stream, group).insert(consumer);
    return consumer;
  }

  /**
   * Returns the unnamed consumer that holds the entries released by XNACK, creating that consumer
   * if needed.
   */
  public long placeholderConsumer(long stream, long group) {
    long consumer = findConsumer(stream, group, group, 0);
    return consumer != 0 ? consumer : createConsumer(stream, group, group, 0, 0);
  }

  /** Deletes a consumer and its pending entries. */
  public void deleteConsumer(long stream, long group, long consumer) {
    IdTree consumerPending = others.open(stream, consumer + StreamConsumer.PENDING);
    for (long pending = consumerPending.last(); pending != 0; pending = consumerPending.last()) {
      aboutToRemove(group, pending);
      consumerPending.remove(pending);
      idle.remove(stream, group, pending);
      ids.open(stream, group + StreamGroup.PENDING).remove(pending);
      free(stream, pending);
    }
    consumersOf(stream, group).remove(consumer);
    free(stream, consumer);
  }

  // Pending entries

  /** The pending entry with this ID, or 0. */
  public long findPending(long stream, long group, long millis, long sequence) {
    return ids.open(stream, group + StreamGroup.PENDING).find(millis, sequence);
  }

  /** Returns the consumer group's first pending entry whose ID is at least the given one, or 0. */
  public long pendingFrom(long stream, long group, long millis, long sequence) {
    return ids.open(stream, group + StreamGroup.PENDING).ceiling(millis, sequence);
  }

  /** The consumer's first pending entry at or after an ID, or 0. */
  public long consumersPendingFrom(long stream, long consumer, long millis, long sequence) {
    return ids.open(stream, consumer + StreamConsumer.PENDING).ceiling(millis, sequence);
  }

  /**
   * Continues the iteration started by {@link #pendingFrom} or {@link #consumersPendingFrom};
   * returns 0 at the end. No other method of this class may be called during the iteration.
   */
  public long nextPending() {
    return ids.next();
  }

  /** The last entry pending in a group, or 0. */
  public long lastPending(long stream, long group) {
    return ids.open(stream, group + StreamGroup.PENDING).last();
  }

  /** Creates a pending entry with no consumer. The ID must not be pending already. */
  public long createPending(long stream, long group, long millis, long sequence) {
    long pending = memory.allocate(StreamPending.BYTES);
    StreamPending.create(pending, millis, sequence);
    account(stream, pending);
    boolean added = ids.open(stream, group + StreamGroup.PENDING).insert(pending);
    assert added : "pending twice";
    walks.added(group + StreamGroup.PENDING, pending);
    return pending;
  }

  /**
   * Records the delivery of a pending entry to a consumer. May be called during a {@link
   * #nextPending} iteration if that consumer already owns the entry.
   */
  public void deliver(
      long stream, long group, long pending, long consumer, long atMillis, long deliveries) {
    idle.remove(stream, group, pending);
    walks.aboutToChangePending(group + StreamGroup.PENDING, pending);
    StreamPending.delivered(pending, atMillis, deliveries);
    assign(stream, pending, consumer);
    idle.add(stream, group, pending);
  }

  /**
   * Assigns a pending entry to a consumer, without updating the group's {@link StreamIdleIndex}.
   */
  void assign(long stream, long pending, long consumer) {
    long before = StreamPending.consumer(pending);
    if (before == consumer) {
      return;
    }
    if (before != 0) {
      walks.aboutToChangePending(before + StreamConsumer.PENDING, pending);
      others.open(stream, before + StreamConsumer.PENDING).remove(pending);
    }
    StreamPending.consumer(pending, consumer);
    others.open(stream, consumer + StreamConsumer.PENDING).insert(pending);
    walks.added(consumer + StreamConsumer.PENDING, pending);
  }

  /** Removes a pending entry that was acknowledged or whose stream entry no longer exists. */
  public void deletePending(long stream, long group, long pending) {
    aboutToRemove(group, pending);
    idle.remove(stream, group, pending);
    ids.open(stream, group + StreamGroup.PENDING).remove(pending);
    long consumer = StreamPending.consumer(pending);
    if (consumer != 0) {
      others.open(stream, consumer + StreamConsumer.PENDING).remove(pending);
    }
    free(stream, pending);
  }

  private void aboutToRemove(long group, long pending) {
    walks.aboutToChangePending(group + StreamGroup.PENDING, pending);
    long consumer = StreamPending.consumer(pending);
    if (consumer != 0) {
      walks.aboutToChangePending(consumer + StreamConsumer.PENDING, pending);
    }
  }

  // Freeing and copying

  /**
   * Incrementally frees the groups of an unreachable stream.
   *
   * @return whether more remains
   */
  boolean freeSome(long stream, int effort) {
    long group = groupsOf(stream).last();
    if (group == 0) {
      return false;
    }
    if (!freeSomeOf(stream, group, effort)) {
      groupsOf(stream).remove(group);
      memory.free(group);
    }
    return true;
  }

  /**
   * Incrementally frees the contents of an unreachable group, but not the group's own block.
   *
   * @return whether more remains
   */
  boolean freeSomeOf(long stream, long group, int effort) {
    if (idle.freeSome(group, effort)
        || ids.open(stream, group + StreamGroup.PENDING).freeSome(effort, memory::free)) {
      return true;
    }
    long consumer = consumersOf(stream, group).last();
    if (consumer == 0) {
      return false;
    }
    // The consumer shares its pending entries with the group, so they were already freed above.
    // Free only the consumer's tree nodes.
    if (!ids.open(stream, consumer + StreamConsumer.PENDING).freeSome(effort, item -> {})) {
      consumersOf(stream, group).remove(consumer);
      memory.free(consumer);
    }
    return true;
  }

  /** Approximate number of deallocations needed to free a group. */
  static long freeEffort(long group) {
    return 2 * StreamGroup.pending(group) + StreamGroup.consumers(group);
  }

  /** Deep-copies a group to another stream, which must have no group of that name. */
  void copy(long stream, long group, long to) {
    long copy =
        create(
            to,
            StreamGroup.nameAddress(group),
            StreamGroup.nameLength(group),
            StreamGroup.lastMillis(group),
            StreamGroup.lastSequence(group),
            StreamGroup.entriesRead(group));
    for (long consumer = firstConsumer(stream, group);
        consumer != 0;
        consumer = consumerAfter(stream, group, consumer)) {
      long duplicate =
          createConsumer(
              to,
              copy,
              StreamConsumer.nameAddress(consumer),
              StreamConsumer.nameLength(consumer),
              StreamConsumer.seenMillis(consumer));
      StreamConsumer.active(duplicate, StreamConsumer.activeMillis(consumer));
    }
    IdTree source = new IdTree(memory).open(stream, group + StreamGroup.PENDING);
    for (long pending = source.first(); pending != 0; pending = source.next()) {
      long duplicate =
          createPending(to, copy, IdTree.millisOf(pending), IdTree.sequenceOf(pending));
      StreamPending.delivered(
          duplicate, StreamPending.storedMillis(pending), StreamPending.deliveries(pending));
      long consumer = StreamPending.consumer(pending);
      if (consumer != 0) {
        assign(
            to,
            duplicate,
            findConsumer(
                to,
                copy,
                StreamConsumer.nameAddress(consumer),
                StreamConsumer.nameLength(consumer)));
      }
    }
  }

  /**
   * Returns the total memory of a group and its contents. Used to update the stream's memory count
   * when the group is removed.
   */
  long usedBytes(long stream, long group) {
    long bytes = memory.accountedBytesOf(group) + Memory.getLong(group + StreamGroup.PENDING + 16);
    bytes += Memory.getLong(group + StreamGroup.CONSUMERS + 16) + StreamIdleIndex.usedBytes(group);
    bytes += StreamGroup.pending(group) * SlabAllocator.accountedBytes(StreamPending.BYTES);
    for (long consumer = firstConsumer(stream, group);
        consumer != 0;
        consumer = consumerAfter(stream, group, consumer)) {
      bytes +=
          memory.accountedBytesOf(consumer)
              + Memory.getLong(consumer + StreamConsumer.PENDING + 16);
    }
    return bytes;
  }
}
