package dev.millrace.engine.command.stream;

import static dev.millrace.engine.command.stream.ReservedGroup.FIRST;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.value.stream.StreamConsumer;
import dev.millrace.engine.value.stream.StreamGroup;
import dev.millrace.engine.value.stream.StreamGroups;
import dev.millrace.engine.value.stream.StreamId;
import dev.millrace.engine.value.stream.StreamPending;
import dev.millrace.engine.value.stream.StreamType;

/**
 * Helpers for entries released by XNACK. They are stored under the consumer with the empty name
 * ({@link StreamPending#isReleased}), but clients see them as having no consumer at all.
 */
final class ReleasedEntries {
  private static final int KEY = 1;
  private static final byte[] RELEASE = StreamArguments.word(ReservedGroup.RELEASE);

  private ReleasedEntries() {}

  /**
   * Whether to leave an entry out when a client lists a consumer's pending entries. Entries
   * released by XNACK are left out, unless the server replies as Redis 7.0.
   */
  static boolean isHidden(Call call, long pending) {
    return StreamPending.isReleased(pending) && !call.repliesAsRedis70();
  }

  /** Counts a consumer's pending entries that were released by XNACK. */
  static long count(StreamGroups groups, long stream, long consumer) {
    if (StreamConsumer.nameLength(consumer) > 0) {
      return 0;
    }
    if (StreamConsumer.isPlaceholder(consumer)) {
      return StreamConsumer.pending(consumer);
    }
    long released = 0;
    for (long pending = groups.consumersPendingFrom(stream, consumer, 0, 0);
        pending != 0;
        pending = groups.nextPending()) {
      released += StreamPending.isReleased(pending) ? 1 : 0;
    }
    return released;
  }

  /** The consumer's pending count as reported to clients. */
  static long ownCount(Call call, StreamGroups groups, long stream, long consumer) {
    return StreamConsumer.pending(consumer)
        - (call.repliesAsRedis70() ? 0 : count(groups, stream, consumer));
  }

  /**
   * Implements {@code XGROUP DELCONSUMER key group ""}. The consumer named "" is special, because
   * it also stores the entries that XNACK has released. Those entries must stay pending, so this
   * method removes only the consumer's other pending entries.
   *
   * <p>Each removal is propagated as an XACK. Propagating DELCONSUMER would make a Redis 7.0
   * replica drop the released entries too.
   */
  static void deleteConsumer(
      Call call, int key, StreamGroups groups, long stream, long group, long consumer) {
    call.withoutPropagation();
    StreamId id = new StreamId();
    long pending = groups.consumersPendingFrom(stream, consumer, 0, 0);
    while (pending != 0) {
      id.set(StreamPending.millis(pending), StreamPending.sequence(pending));
      if (!StreamPending.isReleased(pending)) {
        StreamEffects.acknowledged(call, key, group, id);
        groups.deletePending(stream, group, pending);
      }
      pending =
          id.increment()
              ? groups.consumersPendingFrom(stream, consumer, id.millis, id.sequence)
              : 0;
    }
    StreamConsumer.seen(consumer, 0);
    StreamConsumer.active(consumer, StreamConsumer.NEVER);
  }

  /**
   * Propagates XNACK for a pending entry that no longer exists in the stream. XNACK is normally
   * propagated as XCLAIM, but XCLAIM would drop such an entry from the pending list. So this method
   * sends an XACK on the {@link ReservedGroup} instead. Redis and Valkey ignore that XACK, and
   * leave the entry with its last consumer.
   */
  static void propagateDeleted(Call call, long group, long pending) {
    ReservedGroup.effect(call, ReservedGroup.RELEASE, 4)
        .argument(StreamGroup.nameAddress(group), StreamGroup.nameLength(group))
        .argumentId(StreamPending.millis(pending), StreamPending.sequence(pending))
        .argument(StreamPending.storedMillis(pending))
        .argument(StreamPending.deliveries(pending));
  }

  /**
   * Applies a replicated XNACK, which {@link #propagateDeleted} has encoded as a special XACK. Does
   * nothing for any other XACK.
   */
  static void apply(Call call, StreamType type, long entry, StreamId id) {
    if (!ReservedGroup.isEffect(call, RELEASE, 4)) {
      return;
    }
    StreamArguments.id(call, FIRST + 1, id);
    long rank = call.longArgument(FIRST + 2);
    long deliveries = call.longArgument(FIRST + 3);
    StreamGroups groups = type.groups();
    long stream = type.forWriting(call.database(), entry, call.keyHash(KEY));
    long group = groups.find(stream, call.address(FIRST), call.length(FIRST));
    long pending = group == 0 ? 0 : groups.findPending(stream, group, id.millis, id.sequence);
    if (pending != 0) {
      groups.deliver(
          stream, group, pending, groups.placeholderConsumer(stream, group), rank, deliveries);
      call.changed();
    }
  }
}
