package dev.millrace.engine.changes;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.value.stream.StreamConsumer;
import dev.millrace.engine.value.stream.StreamGroup;
import dev.millrace.engine.value.stream.StreamGroups;
import dev.millrace.engine.value.stream.StreamPending;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The consumer groups of the change stream and their positions.
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class Groups implements AutoCloseable {
  static final long UNKNOWN_LAG = -1;

  /**
   * A consumer group.
   *
   * @param last the last delivered ID
   * @param oldest the oldest unacknowledged ID, or {@code last} if there is none
   */
  record Group(String name, long consumers, long pending, ChangeId last, ChangeId oldest) {}

  /** A consumer group and its lag in bytes. */
  record Progress(Group group, long behindBytes) {}

  private final StreamGroups groups;
  private final LongSupplier stream;
  private Region text = new Region(64);

  Groups(StreamGroups groups, LongSupplier stream) {
    this.groups = groups;
    this.stream = stream;
  }

  List<Group> all() {
    List<Group> all = new ArrayList<>();
    long streamAddress = stream.getAsLong();
    for (long group = groups.first(streamAddress);
        group != 0;
        group = groups.after(streamAddress, group)) {
      ChangeId last = lastOf(group);
      long pending = groups.pendingFrom(streamAddress, group, 0, 0);
      all.add(
          new Group(
              name(group),
              StreamGroup.consumers(group),
              StreamGroup.pending(group),
              last,
              pending == 0 || last.compareTo(idOf(pending)) < 0 ? last : idOf(pending)));
    }
    return all;
  }

  boolean isEmpty() {
    return groups.first(stream.getAsLong()) == 0;
  }

  private static ChangeId lastOf(long group) {
    return new ChangeId(StreamGroup.lastMillis(group), StreamGroup.lastSequence(group));
  }

  private static ChangeId idOf(long pending) {
    return new ChangeId(StreamPending.millis(pending), StreamPending.sequence(pending));
  }

  private static String name(long group) {
    return StreamArguments.text(
        Memory.bytes(StreamGroup.nameAddress(group), StreamGroup.nameLength(group)));
  }

  /** The address of the named group; 0 if it does not exist. */
  private long find(byte[] name) {
    return groups.find(stream.getAsLong(), put(name), name.length);
  }

  /** Copies a name to off-heap scratch memory, valid until the next call. */
  private long put(byte[] name) {
    if (name.length > text.bytes()) {
      text = text.exchange(name.length);
    }
    Memory.put(text.address(), name, 0, name.length);
    return text.address();
  }

  /** A group's last delivered ID; null if there is no such group. */
  @Nullable ChangeId last(byte[] name) {
    long group = find(name);
    return group == 0 ? null : lastOf(group);
  }

  /** The number of pending entries in a group. */
  long pending(byte[] name) {
    long group = find(name);
    return group == 0 ? 0 : StreamGroup.pending(group);
  }

  /**
   * Rewinds the consumer groups, so that they forget all changes from an offset on. Pending entries
   * for those changes are dropped.
   *
   * @param end the first offset to forget
   * @param to the new last delivered ID for each group that had read such a change
   * @return whether any group was rewound
   */
  boolean rewind(long end, ChangeId to) {
    boolean any = false;
    long streamAddress = stream.getAsLong();
    for (long group = groups.first(streamAddress);
        group != 0;
        group = groups.after(streamAddress, group)) {
      if (Long.compareUnsigned(StreamGroup.lastMillis(group), end) >= 0) {
        StreamGroup.last(group, to.offset(), to.sequence());
        any = true;
      }
      dropPending(group, end, Long.MAX_VALUE);
    }
    return any;
  }

  /**
   * Removes the entries of the initial snapshot from a consumer group's pending list. The group
   * must exist.
   */
  void dropPendingSnapshot(byte[] name) {
    dropPending(find(name), 0, 1);
  }

  private void dropPending(long group, long from, long end) {
    long streamAddress = stream.getAsLong();
    long pending = groups.pendingFrom(streamAddress, group, from, 0);
    while (pending != 0 && StreamPending.millis(pending) < end) {
      groups.deletePending(streamAddress, group, pending);
      pending = groups.pendingFrom(streamAddress, group, from, 0);
    }
  }

  boolean isPending(byte[] name, ChangeId id) {
    long group = find(name);
    return group != 0
        && groups.findPending(stream.getAsLong(), group, id.offset(), id.sequence()) != 0;
  }

  /** Returns the group's first pending ID with this replication offset, or null. */
  @Nullable ChangeId pendingAt(byte[] name, long offset) {
    NavigableSet<ChangeId> found = pending(name, new ChangeId(offset, 0), 1);
    return found.isEmpty() || found.first().offset() != offset ? null : found.first();
  }

  /** Up to {@code limit} pending IDs of a group, starting at {@code from}. */
  NavigableSet<ChangeId> pending(byte[] name, ChangeId from, long limit) {
    long streamAddress = stream.getAsLong();
    long group = find(name);
    return collect(
        group == 0 ? 0 : groups.pendingFrom(streamAddress, group, from.offset(), from.sequence()),
        limit);
  }

  /** Up to {@code limit} pending IDs of one consumer that are greater than {@code after}. */
  NavigableSet<ChangeId> pending(byte[] name, byte[] consumer, ChangeId after, long limit) {
    long streamAddress = stream.getAsLong();
    long group = find(name);
    long owner =
        group == 0 ? 0 : groups.findConsumer(streamAddress, group, put(consumer), consumer.length);
    long sequence = after.sequence() + 1;
    return collect(
        owner == 0
            ? 0
            : groups.consumersPendingFrom(streamAddress, owner, after.offset(), sequence),
        limit);
  }

  /** The pending IDs that a group has been given since {@code before} was its last delivered ID. */
  List<ChangeId> deliveredAfter(byte[] name, ChangeId before) {
    long group = find(name);
    List<ChangeId> found = new ArrayList<>();
    for (long pending =
            groups.pendingFrom(stream.getAsLong(), group, before.offset(), before.sequence());
        pending != 0 && idOf(pending).compareTo(lastOf(group)) <= 0;
        pending = groups.nextPending()) {
      found.add(idOf(pending));
    }
    return found;
  }

  /** Describes what a command of a consumer may have done to these IDs; null without that group. */
  @Nullable Delivery delivery(
      String history, byte[] name, byte[] consumer, Collection<ChangeId> ids) {
    long streamAddress = stream.getAsLong();
    long group = find(name);
    if (group == 0) {
      return null;
    }
    long owner = groups.findConsumer(streamAddress, group, put(consumer), consumer.length);
    List<Delivery.Pending> entries = new ArrayList<>();
    for (ChangeId id : ids) {
      long pending = groups.findPending(streamAddress, group, id.offset(), id.sequence());
      if (pending == 0) {
        entries.add(new Delivery.Pending(id, 0, Delivery.Pending.DROPPED));
      } else if (StreamPending.consumer(pending) == owner) {
        entries.add(
            new Delivery.Pending(
                id, StreamPending.deliveredMillis(pending), StreamPending.deliveries(pending)));
      }
    }
    long seenMillis = owner == 0 ? StreamConsumer.NEVER : StreamConsumer.seenMillis(owner);
    long activeMillis = owner == 0 ? StreamConsumer.NEVER : StreamConsumer.activeMillis(owner);
    return new Delivery(history, name, consumer, lastOf(group), seenMillis, activeMillis, entries);
  }

  /** Repeats a delivery from before a restart. */
  void repeat(Delivery delivery) {
    long streamAddress = stream.getAsLong();
    long group = find(delivery.group());
    if (group == 0) {
      return;
    }
    StreamGroup.last(group, delivery.last().offset(), delivery.last().sequence());
    long owner = delivery.seenMillis() == StreamConsumer.NEVER ? 0 : consumerOf(delivery, group);
    for (Delivery.Pending entry : delivery.entries()) {
      ChangeId id = entry.id();
      long pending = groups.findPending(streamAddress, group, id.offset(), id.sequence());
      if (entry.count() != Delivery.Pending.DROPPED) {
        pending =
            pending != 0
                ? pending
                : groups.createPending(streamAddress, group, id.offset(), id.sequence());
        groups.deliver(streamAddress, group, pending, owner, entry.millis(), entry.count());
      } else if (pending != 0) {
        groups.deletePending(streamAddress, group, pending);
      }
    }
  }

  private long consumerOf(Delivery delivery, long group) {
    long name = put(delivery.consumer());
    int length = delivery.consumer().length;
    long owner = groups.findConsumer(stream.getAsLong(), group, name, length);
    owner = owner != 0 ? owner : groups.createConsumer(stream.getAsLong(), group, name, length, 0);
    StreamConsumer.seen(owner, delivery.seenMillis());
    StreamConsumer.active(owner, delivery.activeMillis());
    return owner;
  }

  private NavigableSet<ChangeId> collect(long first, long limit) {
    NavigableSet<ChangeId> found = new TreeSet<>();
    for (long pending = first; pending != 0 && found.size() < limit; ) {
      found.add(idOf(pending));
      pending = groups.nextPending();
    }
    return found;
  }

  /** Writes the reply of XINFO GROUPS, with each group's lag or {@link #UNKNOWN_LAG}. */
  static void describe(List<Progress> all, List<Long> lags, ReplyWriter reply) {
    reply.array(all.size());
    for (int i = 0; i < all.size(); i++) {
      Group group = all.get(i).group();
      reply.map(6);
      reply.bulk("name");
      reply.bulk(group.name());
      reply.bulk("consumers");
      reply.integer(group.consumers());
      reply.bulk("pending");
      reply.integer(group.pending());
      reply.bulk("last-delivered-id");
      reply.bulkId(group.last().offset(), group.last().sequence());
      reply.bulk("entries-read");
      reply.nullBulk();
      reply.bulk("lag");
      if (lags.get(i) == UNKNOWN_LAG) {
        reply.nullBulk();
      } else {
        reply.integer(lags.get(i));
      }
    }
  }

  @Override
  public void close() {
    text.close();
  }
}
