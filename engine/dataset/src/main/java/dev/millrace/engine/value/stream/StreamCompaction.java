package dev.millrace.engine.value.stream;

import dev.millrace.engine.keyspace.CompactionCursor;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Relocation;

/**
 * Defragments a stream in steps. It starts with the header, the nodes and the consumer groups. For
 * each group, it then processes the pending entries, the {@link StreamIdleIndex}, the consumers,
 * and each consumer's tree of pending entries. Between steps, the current group and consumer are
 * remembered by position, not by address.
 *
 * <p>Owned by: executor thread.
 */
final class StreamCompaction {
  // Compaction phases, in order.
  private static final int HEAD = 0;
  private static final int NODES = 1;
  private static final int GROUPS = 2;
  private static final int PENDING = 3;
  private static final int IDLE_INDEX = 4;
  private static final int CONSUMERS = 5;
  private static final int CONSUMER_TREES = 6;

  /**
   * Defragmentation skips a consumer that has more pending entries than this. Each pending entry
   * points to its consumer, so moving the consumer means updating all these pointers in one step.
   * Skipping wastes little, because the pending entries take over 98 % of such a consumer's memory.
   */
  private static final int MOVABLE_PENDING_MAX = 128;

  private final NameTree names;
  private final IdTree ids;
  private final IdTree consumerPending;
  private final Relocation pendingRelocation = this::relocatePending;
  private final Relocation consumerRelocation = this::relocateConsumer;
  private final StreamIdleIndex idle;

  /** The consumer group that the current step is defragmenting. */
  private long currentGroup;

  StreamCompaction(SlabAllocator memory) {
    this.names = new NameTree(memory);
    this.ids = new IdTree(memory);
    this.consumerPending = new IdTree(memory);
    this.idle = new StreamIdleIndex(memory);
  }

  /** Runs one defragmentation step, and returns whether more steps are needed. */
  boolean step(long entry, CompactionCursor cursor, BlockMover mover) {
    long stream = StreamType.of(entry);
    long at = cursor.position();
    switch (cursor.part()) {
      case HEAD -> {
        mover.compactAt(Entry.inlineAddress(entry));
        cursor.advance(0);
      }
      case NODES ->
          cursor.advance(
              ids.open(stream, stream + StreamHead.NODES).compact(at, mover, Relocation.UNSHARED));
      case GROUPS -> cursor.advance(groupsOf(stream).compact(at, mover, Relocation.UNSHARED));
      default -> {
        long group = groupsOf(stream).at(cursor.group());
        if (group == 0) {
          return false;
        }
        stepInGroup(stream, group, cursor, mover);
      }
    }
    return true;
  }

  private NameTree groupsOf(long stream) {
    return names.open(stream, stream + StreamHead.GROUPS);
  }

  private void stepInGroup(long stream, long group, CompactionCursor cursor, BlockMover mover) {
    long at = cursor.position();
    currentGroup = group;
    NameTree consumers = names.open(stream, group + StreamGroup.CONSUMERS);
    switch (cursor.part()) {
      case PENDING ->
          cursor.advance(
              ids.open(stream, group + StreamGroup.PENDING).compact(at, mover, pendingRelocation));
      case IDLE_INDEX -> cursor.advance(idle.compact(group, at, mover));
      case CONSUMERS -> cursor.advance(consumers.compact(at, mover, consumerRelocation));
      default -> stepInConsumer(consumers.at(cursor.consumer()), cursor, mover);
    }
  }

  private void stepInConsumer(long consumer, CompactionCursor cursor, BlockMover mover) {
    if (consumer == 0) {
      cursor.begin(PENDING, cursor.group() + 1, 0);
      return;
    }
    long next = pendingOf(consumer).compact(cursor.position(), mover, Relocation.NONE);
    if (next == 0) {
      cursor.begin(CONSUMER_TREES, cursor.group(), cursor.consumer() + 1);
    } else {
      cursor.advance(next);
    }
  }

  /** Opens the tree without memory accounting, because moving a block does not change its size. */
  private IdTree pendingOf(long consumer) {
    return consumerPending.open(0, consumer + StreamConsumer.PENDING);
  }

  private long relocatePending(long pending, BlockMover mover) {
    long consumer = StreamPending.consumer(pending);
    if (consumer == 0) {
      return mover.compact(pending);
    }
    if (!mover.shouldMove(pending)) {
      return pending;
    }
    // The consumer also has a tree that points to this pending entry. Find that pointer first, then
    // move the entry and update the pointer. A search after the move would read the old address.
    IdTree tree = pendingOf(consumer);
    long found = tree.ceiling(StreamPending.millis(pending), StreamPending.sequence(pending));
    assert found == pending : "a pending entry that its consumer does not have";
    long position = idle.positionOf(currentGroup, pending);
    long moved = mover.move(pending);
    tree.moved(moved);
    if (position >= 0) {
      idle.moved(currentGroup, position, moved);
    }
    return moved;
  }

  private long relocateConsumer(long consumer, BlockMover mover) {
    if (StreamConsumer.pending(consumer) > MOVABLE_PENDING_MAX || !mover.shouldMove(consumer)) {
      return consumer;
    }
    long moved = mover.move(consumer);
    IdTree tree = pendingOf(moved);
    for (long pending = tree.first(); pending != 0; pending = tree.next()) {
      StreamPending.consumer(pending, moved);
    }
    return moved;
  }
}
