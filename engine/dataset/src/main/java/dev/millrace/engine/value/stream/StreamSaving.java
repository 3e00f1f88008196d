package dev.millrace.engine.value.stream;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.Listpack;
import dev.millrace.engine.struct.Walk;
import dev.millrace.engine.value.SliceSink;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.WalkSequence;

/**
 * Writes streams in the RDB format of Redis 7.0 ({@link StreamRdb#TYPE_V2}). The nodes and pending
 * lists can be saved incrementally. Groups, consumers and idempotency records are always written in
 * one step.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
final class StreamSaving {
  /**
   * If a consumer group or consumer has at most this many pending entries, they are saved in one
   * step. Saving so few entries incrementally would cost more.
   */
  private static final int PENDING_ONE_STEP_MAX = 8;

  /** Strategy for writing the blocks of one of the stream's trees. */
  @FunctionalInterface
  private interface TreeSaver {
    void save(long state, IdTreeWalk.BlockWriter writer, int oneStepMax);
  }

  private final SlabAllocator memory;
  private final StreamGroups groups;
  private final StreamProducersRdb producers;
  private final StreamWalks walks;
  private final IdTree blocks;
  private final Element liveEntries = new Element();
  private final IdTreeWalk.BlockWriter nodeWriter = this::saveNode;

  StreamSaving(
      SlabAllocator memory, StreamGroups groups, StreamProducersRdb producers, StreamWalks walks) {
    this.memory = memory;
    this.groups = groups;
    this.producers = producers;
    this.walks = walks;
    this.blocks = new IdTree(memory);
  }

  void save(long stream, ValueSink to) {
    save(stream, to, (state, writer, _) -> saveTree(state, writer, to));
  }

  Walk startSaving(long stream, SliceSink to) {
    WalkSequence sliced = new WalkSequence();
    save(
        stream,
        to,
        (state, writer, oneStepMax) -> {
          if (IdTree.size(state) <= oneStepMax) {
            saveTree(state, writer, to);
          } else {
            sliced.add(walks.startTree(state, to, writer));
          }
        });
    return walks.startStream(stream, sliced);
  }

  private void save(long stream, ValueSink to, TreeSaver trees) {
    to.type(StreamRdb.TYPE_V2);
    saveNodes(stream, to, trees);
    to.length(StreamHead.length(stream));
    to.length(StreamHead.lastMillis(stream));
    to.length(StreamHead.lastSequence(stream));
    to.length(StreamHead.firstMillis(stream));
    to.length(StreamHead.firstSequence(stream));
    to.length(StreamHead.deletedMillis(stream));
    to.length(StreamHead.deletedSequence(stream));
    to.length(StreamHead.added(stream));
    to.length(StreamHead.groups(stream));
    for (long group = groups.first(stream); group != 0; group = groups.after(stream, group)) {
      saveGroup(stream, group, to, trees);
    }
    producers.save(stream, to);
  }

  /**
   * A trim by ID can leave the first node without live entries, which Redis 8.8 refuses to load.
   */
  private void saveNodes(long stream, ValueSink to, TreeSaver trees) {
    blocks.open(0, stream + StreamHead.NODES);
    long first = blocks.first();
    boolean skipsFirst = first != 0 && hasNoLiveEntry(first);
    to.length(StreamHead.nodes(stream) - (skipsFirst ? 1 : 0));
    trees.save(stream + StreamHead.NODES, skipsFirst ? nodeWriterWithout(first) : nodeWriter, 0);
  }

  private boolean hasNoLiveEntry(long node) {
    long listpack = StreamNodes.listpack(node);
    Listpack.read(listpack, Listpack.first(listpack), liveEntries);
    return liveEntries.integer() == 0;
  }

  private IdTreeWalk.BlockWriter nodeWriterWithout(long skipped) {
    // The node may move while the stream is being saved.
    long millis = IdTree.millisOf(skipped);
    long sequence = IdTree.sequenceOf(skipped);
    return (node, to) -> {
      if (IdTree.millisOf(node) != millis || IdTree.sequenceOf(node) != sequence) {
        saveNode(node, to);
      }
    };
  }

  private void saveGroup(long stream, long group, ValueSink to, TreeSaver trees) {
    to.string(StreamGroup.nameAddress(group), StreamGroup.nameLength(group));
    to.length(StreamGroup.lastMillis(group));
    to.length(StreamGroup.lastSequence(group));
    to.length(StreamGroup.entriesRead(group));
    to.length(StreamGroup.pending(group));
    trees.save(group + StreamGroup.PENDING, StreamSaving::savePending, PENDING_ONE_STEP_MAX);
    to.length(StreamGroup.consumers(group));
    for (long consumer = groups.firstConsumer(stream, group);
        consumer != 0;
        consumer = groups.consumerAfter(stream, group, consumer)) {
      to.string(StreamConsumer.nameAddress(consumer), StreamConsumer.nameLength(consumer));
      to.eightBytes(StreamConsumer.seenMillis(consumer));
      to.length(StreamConsumer.pending(consumer));
      trees.save(consumer + StreamConsumer.PENDING, StreamSaving::saveId, PENDING_ONE_STEP_MAX);
    }
  }

  private void saveTree(long state, IdTreeWalk.BlockWriter writer, ValueSink to) {
    blocks.open(0, state);
    for (long block = blocks.first(); block != 0; block = blocks.next()) {
      writer.save(block, to);
    }
  }

  private void saveNode(long node, ValueSink to) {
    long key = memory.allocate(StreamNodes.ID_BYTES);
    Memory.putLong(key, Long.reverseBytes(IdTree.millisOf(node)));
    Memory.putLong(key + Long.BYTES, Long.reverseBytes(IdTree.sequenceOf(node)));
    to.string(key, StreamNodes.ID_BYTES);
    memory.free(key);
    long listpack = StreamNodes.listpack(node);
    to.string(listpack, Listpack.bytes(listpack));
  }

  private static void savePending(long pending, ValueSink to) {
    saveId(pending, to);
    to.eightBytes(StreamPending.storedMillis(pending));
    to.length(StreamPending.deliveries(pending));
  }

  private static void saveId(long block, ValueSink to) {
    to.eightBytes(Long.reverseBytes(IdTree.millisOf(block)));
    to.eightBytes(Long.reverseBytes(IdTree.sequenceOf(block)));
  }
}
