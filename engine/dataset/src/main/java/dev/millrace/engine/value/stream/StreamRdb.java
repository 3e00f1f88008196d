package dev.millrace.engine.value.stream;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.memory.Staging;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;

/**
 * Loads streams from RDB: the nodes verbatim, then the header and the groups. Supports format 1
 * (Redis 5.0), 2 (7.0, which {@link StreamSaving} writes), 3 (7.2, adds the consumer's active
 * time), 4 (8.6, adds the idempotent IDs of producers) and 5 (8.8, allows pending entries without a
 * consumer).
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
final class StreamRdb {
  static final int TYPE_V1 = 15;
  static final int TYPE_V2 = 19;
  static final int TYPE_V3 = 21;
  static final int TYPE_V4 = 26;
  static final int TYPE_V5 = 27;

  private final SlabAllocator memory;
  private final StreamNodes nodes;
  private final StreamGroups groups;
  private final StreamProducersRdb producers;
  private final StreamCursor cursor;
  private final StreamNodeFraming framing = new StreamNodeFraming();
  private final StreamIdOrder order = new StreamIdOrder();

  StreamRdb(
      SlabAllocator memory, StreamNodes nodes, StreamGroups groups, StreamProducersRdb producers) {
    this.producers = producers;
    this.memory = memory;
    this.nodes = nodes;
    this.groups = groups;
    this.cursor = new StreamCursor(memory);
  }

  /**
   * Loads into an empty stream. If this throws, the caller must free the partially loaded stream.
   */
  void load(int rdbType, ValueSource from, long stream) throws IOException {
    long live = loadNodes(from, stream);
    long declared = from.length();
    if (from.isUntrusted() && declared != live) {
      throw new ValueFormatException("a stream declares " + declared + " entries but has " + live);
    }
    // Old dumps count deleted entries, and a master trims by that length. It must not go negative.
    long length = live == 0 ? 0 : Math.max(declared, live);
    StreamHead.length(stream, length);
    long lastMillis = from.number();
    long lastSequence = from.number();
    if (from.isUntrusted() && !order.isValidLastId(lastMillis, lastSequence)) {
      throw new ValueFormatException("a stream has entries beyond its last ID");
    }
    StreamHead.last(stream, lastMillis, lastSequence);
    if (rdbType == TYPE_V1) {
      StreamHead.added(stream, length);
      cursor.forward(stream, 0, 0, StreamId.MAX, StreamId.MAX);
      if (length > 0 && cursor.next()) {
        StreamHead.first(stream, cursor.millis(), cursor.sequence());
      }
    } else {
      StreamHead.first(stream, from.number(), from.number());
      StreamHead.deleted(stream, from.number(), from.number());
      StreamHead.added(stream, from.number());
    }
    for (long left = from.length(); left > 0; left--) {
      loadGroup(rdbType, from, stream);
    }
    if (rdbType >= TYPE_V4) {
      producers.load(from, stream);
    }
    while (from.annotation()) {
      producers.loadAnnotation(stream, from.address(), from.bytes());
    }
  }

  private long loadNodes(ValueSource from, long stream) throws IOException {
    long live = 0;
    order.begin();
    for (long left = from.length(); left > 0; left--) {
      from.string();
      if (from.bytes() != StreamNodes.ID_BYTES) {
        throw new ValueFormatException("a stream node has no ID");
      }
      long millis = Long.reverseBytes(Memory.getLong(from.address()));
      long sequence = Long.reverseBytes(Memory.getLong(from.address() + 8));
      from.listpack(framing);
      long bytes = from.bytes();
      if (from.isUntrusted() && !order.continuesWith(from.address(), millis, sequence)) {
        throw new ValueFormatException("the IDs of a stream are out of order");
      }
      long node = memory.allocate(StreamNodes.ID_BYTES + bytes);
      Memory.putLong(node, millis);
      Memory.putLong(node + 8, sequence);
      Staging.copy(from.address(), StreamNodes.listpack(node), bytes);
      nodes.of(stream);
      if (!nodes.link(stream, node)) {
        memory.free(node);
        throw new ValueFormatException("a stream has a duplicate node");
      }
      live += nodes.entries(node);
    }
    return live;
  }

  private void loadGroup(int rdbType, ValueSource from, long stream) throws IOException {
    from.string();
    if (from.bytes() > Integer.MAX_VALUE
        || groups.find(stream, from.address(), (int) from.bytes()) != 0) {
      throw new ValueFormatException("a stream has a duplicate consumer group");
    }
    long group =
        groups.create(stream, from.address(), (int) from.bytes(), 0, 0, StreamGroup.UNKNOWN);
    StreamGroup.last(group, from.number(), from.number());
    StreamGroup.entriesRead(
        group,
        rdbType == TYPE_V1
            ? StreamHead.addedUpTo(
                stream, StreamGroup.lastMillis(group), StreamGroup.lastSequence(group))
            : from.number());
    for (long left = from.length(); left > 0; left--) {
      long millis = Long.reverseBytes(from.eightBytes());
      long sequence = Long.reverseBytes(from.eightBytes());
      long delivered = from.eightBytes();
      long deliveries = from.number();
      if (groups.findPending(stream, group, millis, sequence) != 0) {
        throw new ValueFormatException("a consumer group has a duplicate pending entry");
      }
      long pending = groups.createPending(stream, group, millis, sequence);
      StreamPending.delivered(pending, delivered, deliveries);
    }
    long assigned = 0;
    for (long left = from.length(); left > 0; left--) {
      assigned += loadConsumer(rdbType, from, stream, group);
    }
    if (rdbType == TYPE_V5) {
      assigned += loadReleased(from, stream, group);
    }
    if (assigned != StreamGroup.pending(group)) {
      throw new ValueFormatException("a pending entry has no consumer");
    }
  }

  /**
   * Reads the pending entries released by XNACK, in release order; see {@link
   * StreamPending#isReleased}.
   */
  private long loadReleased(ValueSource from, long stream, long group) throws IOException {
    long count = from.length();
    for (long rank = 0; rank < count; rank++) {
      long pending = unassigned(from, stream, group);
      long consumer = groups.placeholderConsumer(stream, group);
      groups.deliver(stream, group, pending, consumer, rank, StreamPending.deliveries(pending));
    }
    return count;
  }

  private long unassigned(ValueSource from, long stream, long group) throws IOException {
    long millis = Long.reverseBytes(from.eightBytes());
    long sequence = Long.reverseBytes(from.eightBytes());
    long pending = groups.findPending(stream, group, millis, sequence);
    if (pending == 0 || StreamPending.consumer(pending) != 0) {
      throw new ValueFormatException("a consumer has an entry that is not pending for it");
    }
    return pending;
  }

  private long loadConsumer(int rdbType, ValueSource from, long stream, long group)
      throws IOException {
    from.string();
    if (from.bytes() > Integer.MAX_VALUE
        || groups.findConsumer(stream, group, from.address(), (int) from.bytes()) != 0) {
      throw new ValueFormatException("a consumer group has a duplicate consumer");
    }
    long consumer = groups.createConsumer(stream, group, from.address(), (int) from.bytes(), 0);
    StreamConsumer.seen(consumer, from.eightBytes());
    StreamConsumer.active(
        consumer, rdbType >= TYPE_V3 ? from.eightBytes() : StreamConsumer.seenMillis(consumer));
    long count = from.length();
    for (long left = count; left > 0; left--) {
      groups.assign(stream, unassigned(from, stream, group), consumer);
    }
    return count;
  }
}
