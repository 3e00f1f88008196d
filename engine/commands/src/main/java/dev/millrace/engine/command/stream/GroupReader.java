package dev.millrace.engine.command.stream;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.value.stream.StreamConsumer;
import dev.millrace.engine.value.stream.StreamCursor;
import dev.millrace.engine.value.stream.StreamGroup;
import dev.millrace.engine.value.stream.StreamGroups;
import dev.millrace.engine.value.stream.StreamId;
import dev.millrace.engine.value.stream.StreamPending;
import dev.millrace.engine.value.stream.StreamType;

/**
 * Reads a stream for a consumer in a group: either new entries, which then become pending, or the
 * consumer's existing pending entries.
 *
 * <p>Owned by: executor thread.
 */
final class GroupReader {
  private final StreamGroups groups;
  private final StreamReplies replies;
  private final IdleEntries idle;

  /** Whether the current read created a consumer whose creation has not been propagated yet. */
  private boolean consumerUnpropagated;

  GroupReader(StreamType type) {
    this.groups = type.groups();
    this.idle = new IdleEntries(type);
    this.replies = new StreamReplies(type.newCursor());
  }

  /** Looks up the group named in the options, or throws NOGROUP. */
  long requireGroup(Call call, ReadOptions options, int key, long stream) {
    int name = options.group();
    long group = stream == 0 ? 0 : groups.find(stream, call.address(name), call.length(name));
    if (group == 0) {
      throw CommandError.ofData(
          "NOGROUP No such key '"
              + StreamArguments.forError(call, key)
              + "' or consumer group '"
              + StreamArguments.forError(call, name)
              + "' in XREADGROUP with GROUP option");
    }
    return group;
  }

  /** Looks up a blocked client's group; returns 0 if it no longer exists. */
  long findGroup(Call call, ReadOptions options, long stream) {
    return groups.find(stream, call.address(options.group()), call.length(options.group()));
  }

  /**
   * Writes a stream's entries as an array and records their delivery.
   *
   * @param from the first ID
   * @param count maximum number of entries, or 0 for no limit
   * @param history whether to read the consumer's pending entries
   */
  void read(
      Call call,
      ReadOptions options,
      int key,
      long stream,
      long group,
      StreamId from,
      long count,
      boolean history) {
    long before = StreamGroup.consumers(group);
    long consumer = consumer(call, options, key, stream, group, history);
    // XREADGROUP normally counts as one change to the dataset. Since Redis 7.4, rereading pending
    // entries counts as a change only if it creates the consumer.
    call.changed(history && !call.repliesAsRedis70() ? StreamGroup.consumers(group) - before : 1);
    if (history) {
      history(call, options.budget(), stream, group, consumer, from, count);
    } else {
      deliver(call, options, key, stream, group, consumer, from, count);
    }
  }

  /**
   * Builds the group's idle-time index if the read has the CLAIM option. Returns the group's
   * address, which may have changed.
   */
  long prepare(Call call, ReadOptions options, int key, long stream, long group) {
    if (!options.claims() || StreamGroup.isIndexed(group)) {
      return group;
    }
    call.database().aboutToChange(call.keyHash(key));
    return groups.ensureIndexed(stream, group);
  }

  /**
   * Returns the earliest time at which {@code XREADGROUP CLAIM} could find an entry to claim.
   * Returns Long.MAX_VALUE if the read has no CLAIM option.
   */
  long claimDueMillis(Call call, ReadOptions options, long stream, long group) {
    return options.claims()
        ? idle.dueMillis(stream, group, options.claimIdleMillis(), call.nowMillis())
        : Long.MAX_VALUE;
  }

  /**
   * Called after a read that found no entries. Like Redis 7.2 and later, still creates the consumer
   * or updates its seen-time.
   */
  void onEmptyRead(Call call, ReadOptions options, int key, long stream, long group) {
    long before = StreamGroup.consumers(group);
    consumer(call, options, key, stream, group, true);
    call.changed(StreamGroup.consumers(group) - before);
  }

  /** Claims idle entries, writes them to the reply, and returns their number. */
  private long claim(
      Call call, ReadOptions options, int key, long stream, long group, long consumer) {
    IdList claimed =
        idle.select(
            stream, group, options.claimIdleMillis(), call.nowMillis(), options.countBound());
    for (int i = 0; i < claimed.size(); i++) {
      if (!options.budget().take(call.reply())) {
        return i;
      }
      long pending = groups.findPending(stream, group, claimed.millis(i), claimed.sequence(i));
      replies
          .cursor()
          .exactly(stream, StreamPending.millis(pending), StreamPending.sequence(pending));
      boolean found = replies.cursor().next();
      assert found : "a claimed entry that is not there";
      replies.entry(
          call.reply(),
          call.nowMillis() - StreamPending.deliveredMillis(pending),
          StreamPending.deliveries(pending));
      redeliver(call, stream, group, pending, consumer);
      StreamConsumer.active(consumer, call.nowMillis());
      StreamEffects.claimed(call, key, group, pending);
    }
    return claimed.size();
  }

  private long consumer(
      Call call, ReadOptions options, int key, long stream, long group, boolean history) {
    long address = call.address(options.consumer());
    int length = call.length(options.consumer());
    long consumer = groups.findConsumer(stream, group, address, length);
    consumerUnpropagated = false;
    if (consumer != 0) {
      StreamConsumer.seen(consumer, call.nowMillis());
      return consumer;
    }
    consumer = groups.createConsumer(stream, group, address, length, call.nowMillis());
    call.notify(KeyspaceEvents.STREAM, "xgroup-createconsumer", key);
    if (history || options.noAck()) {
      StreamEffects.consumerCreated(call, key, group, consumer);
    } else {
      consumerUnpropagated = true; // on replicas, the propagated XCLAIMs create the consumer
    }
    return consumer;
  }

  private void deliver(
      Call call,
      ReadOptions options,
      int key,
      long stream,
      long group,
      long consumer,
      StreamId from,
      long count) {
    ReplyWriter reply = call.reply();
    StreamCursor cursor = replies.cursor();
    reply.begin();
    long written = options.claims() ? claim(call, options, key, stream, group, consumer) : 0;
    cursor.forward(stream, from.millis, from.sequence, StreamId.MAX, StreamId.MAX);
    boolean advanced = false;
    boolean countsTrimmed = !call.repliesAsRedis70();
    while ((count == 0 || written < count) && cursor.next() && options.budget().take(reply)) {
      long millis = cursor.millis();
      long sequence = cursor.sequence();
      int toLast =
          StreamId.compare(
              millis, sequence, StreamGroup.lastMillis(group), StreamGroup.lastSequence(group));
      if (toLast > 0 && countsTrimmed) {
        StreamGroup.deliveredPastTrimmed(stream, group, millis, sequence);
      } else if (toLast > 0) {
        StreamGroup.delivered(stream, group, millis, sequence);
      }
      advanced |= toLast > 0;
      if (options.claims()) {
        replies.entry(reply, 0, 0);
      } else {
        replies.entry(reply);
      }
      written++;
      if (!options.noAck()) {
        // The entry may already be pending: XGROUP SETID can move the group back, so that entries
        // are delivered again.
        long pending = groups.findPending(stream, group, millis, sequence);
        if (pending == 0) {
          pending = groups.createPending(stream, group, millis, sequence);
        }
        StreamConsumer.active(consumer, call.nowMillis());
        groups.deliver(stream, group, pending, consumer, call.nowMillis(), 1);
        StreamEffects.claimed(call, key, group, pending);
      }
    }
    reply.endArray(written);
    if (written == 0 && consumerUnpropagated) {
      StreamEffects.consumerCreated(call, key, group, consumer);
    }
    if (advanced) {
      // Propagate the group's entries-read counter separately, because XCLAIM carries only the last
      // delivered ID.
      StreamEffects.advanced(call, key, group);
    }
  }

  private void redeliver(Call call, long stream, long group, long pending, long consumer) {
    groups.deliver(
        stream, group, pending, consumer, call.nowMillis(), StreamPending.nextDeliveries(pending));
  }

  private void history(
      Call call,
      ReadBudget budget,
      long stream,
      long group,
      long consumer,
      StreamId from,
      long count) {
    ReplyWriter reply = call.reply();
    long written = 0;
    reply.begin();
    for (long pending = groups.consumersPendingFrom(stream, consumer, from.millis, from.sequence);
        pending != 0 && (count == 0 || written < count);
        pending = groups.nextPending()) {
      if (ReleasedEntries.isHidden(call, pending)) {
        continue;
      }
      if (!budget.take(reply)) {
        break;
      }
      long millis = StreamPending.millis(pending);
      long sequence = StreamPending.sequence(pending);
      if (replies.entryById(reply, stream, millis, sequence)) {
        redeliver(call, stream, group, pending, consumer);
      } else {
        reply.array(2);
        reply.bulkId(millis, sequence);
        reply.nullArray();
      }
      written++;
    }
    reply.endArray(written);
  }
}
