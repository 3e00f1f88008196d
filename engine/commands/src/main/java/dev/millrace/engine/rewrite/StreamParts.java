package dev.millrace.engine.rewrite;

import static dev.millrace.engine.rewrite.CommandWriter.ascii;

import dev.millrace.engine.command.stream.ReservedGroup;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.value.stream.StreamConsumer;
import dev.millrace.engine.value.stream.StreamCursor;
import dev.millrace.engine.value.stream.StreamGroup;
import dev.millrace.engine.value.stream.StreamGroups;
import dev.millrace.engine.value.stream.StreamHead;
import dev.millrace.engine.value.stream.StreamId;
import dev.millrace.engine.value.stream.StreamPending;
import dev.millrace.engine.value.stream.StreamProducers;
import dev.millrace.engine.value.stream.StreamType;

/**
 * Rewrites a Redis Stream as commands: its entries, its consumer groups, its metadata, then its
 * idempotency records. Every version of Redis and Valkey accepts these commands.
 *
 * <p>A deleted entry can still be pending, but XCLAIM works only on existing entries. So a dummy
 * entry ("placeholder") is added with that ID, claimed, and deleted again.
 *
 * <p>Owned by: the thread that reads the RDB.
 */
final class StreamParts {
  private static final byte[] XADD = ascii("XADD");
  private static final byte[] XDEL = ascii("XDEL");
  private static final byte[] XTRIM = ascii("XTRIM");
  private static final byte[] MAXLEN = ascii("MAXLEN");
  private static final byte[] PLACEHOLDER = ascii("-");
  private static final byte[] XSETID = ascii("XSETID");
  private static final byte[] ENTRIESADDED = ascii("ENTRIESADDED");
  private static final byte[] MAXDELETEDID = ascii("MAXDELETEDID");
  private static final byte[] XGROUP = ascii("XGROUP");
  private static final byte[] CREATE = ascii("CREATE");
  private static final byte[] ENTRIESREAD = ascii("ENTRIESREAD");
  private static final byte[] CREATECONSUMER = ascii("CREATECONSUMER");
  private static final byte[] XCLAIM = ascii("XCLAIM");
  private static final byte[] TIME = ascii("TIME");
  private static final byte[] RETRYCOUNT = ascii("RETRYCOUNT");
  private static final byte[] FORCE = ascii("FORCE");
  private static final byte[] JUSTID = ascii("JUSTID");
  private static final byte[] XACK = ascii("XACK");
  private static final byte[] RESERVED_GROUP = ascii(ReservedGroup.NAME);
  private static final byte[] RECORD = ascii(ReservedGroup.RECORD);
  private static final byte[] LIMITS = ascii(ReservedGroup.LIMITS);
  private static final byte[] COUNTERS = ascii(ReservedGroup.COUNTERS);

  private final CommandWriter out;
  private final StreamType streams;
  private final StreamCursor cursor;
  private final StreamGroups groups;
  private final Element name = new Element();
  private final Element value = new Element();

  /**
   * The higher of two IDs: the stream's last ID, and the ID of the last dummy entry. A dummy entry
   * temporarily replaces an entry that is deleted but still pending.
   */
  private final StreamId top = new StreamId();

  StreamParts(CommandWriter out, StreamType streams) {
    this.out = out;
    this.streams = streams;
    this.cursor = streams.newCursor();
    this.groups = streams.groups();
  }

  void write(long entry) {
    long stream = StreamType.of(entry);
    StreamHead.last(stream, top);
    if (StreamHead.length(stream) == 0 && !findPending(stream, new StreamId())) {
      begin(XADD, entry).word(MAXLEN).number(0).id(0, 1).word(PLACEHOLDER).word(PLACEHOLDER).end();
    }
    StreamId pending = new StreamId();
    StreamId first = new StreamId();
    first.setMax();
    boolean anyPending = findPending(stream, pending);
    cursor.forward(stream, 0, 0, StreamId.MAX, StreamId.MAX);
    while (cursor.next()) {
      if (first.isMax()) {
        first.set(cursor.millis(), cursor.sequence());
      }
      while (anyPending && pending.compareTo(cursor.millis(), cursor.sequence()) <= 0) {
        anyPending = addPlaceholderIfDeleted(entry, pending);
      }
      begin(XADD, entry).id(cursor.millis(), cursor.sequence());
      for (int left = cursor.fields(); left > 0; left--) {
        cursor.read(name, value);
        out.element(name).element(value);
      }
      out.end();
    }
    while (anyPending) {
      anyPending = addPlaceholderIfDeleted(entry, pending);
    }
    if (StreamHead.groups(stream) > 0) {
      // Redis 8 caps a consumer group's entries-read at the stream's entries-added. So set
      // entries-added to the maximum while the groups are created. writeMetadata() corrects it.
      begin(XSETID, entry).id(top.millis, top.sequence);
      out.word(ENTRIESADDED).number(Long.MAX_VALUE).end();
    }
    for (long group = groups.first(stream); group != 0; group = groups.after(stream, group)) {
      write(entry, stream, group);
    }
    deletePlaceholders(entry, first);
    writeMetadata(entry, stream);
    writeProducers(entry, stream);
  }

  private void writeMetadata(long entry, long stream) {
    StreamId last = new StreamId();
    StreamHead.last(stream, last);
    StreamId deleted = new StreamId();
    deleted.set(StreamHead.deletedMillis(stream), StreamHead.deletedSequence(stream));
    if (deleted.compareTo(last) > 0) {
      // Cap max-deleted-id at the last ID. Redis 7.0 can store a higher value, but XSETID rejects
      // it as an argument.
      deleted.set(last);
    }
    if (top.compareTo(last) > 0 && StreamHead.length(stream) > 0) {
      // A temporary dummy entry had an ID above the stream's last ID. Deleting the dummy raised
      // max-deleted-id to that ID. Reset max-deleted-id first, or the next XSETID would reject the
      // last ID as too low.
      begin(XSETID, entry).id(top.millis, top.sequence).word(MAXDELETEDID).id(0, 1).end();
    }
    begin(XSETID, entry).id(last.millis, last.sequence);
    out.word(ENTRIESADDED).number(Math.max(StreamHead.added(stream), StreamHead.length(stream)));
    out.word(MAXDELETEDID).id(deleted.millis, deleted.sequence).end();
  }

  private void writeProducers(long entry, long stream) {
    if (!StreamProducers.hasState(stream)) {
      return;
    }
    StreamProducers producers = streams.producers();
    begin(XACK, entry).word(RESERVED_GROUP).word(LIMITS);
    out.number(producers.durationSeconds(stream))
        .number(producers.recordsPerProducer(stream))
        .end();
    for (long producer = producers.first(stream);
        producer != 0;
        producer = producers.after(stream, producer)) {
      for (long record = StreamProducers.oldest(producer);
          record != 0;
          record = StreamProducers.newer(record)) {
        begin(XACK, entry)
            .word(RESERVED_GROUP)
            .word(RECORD)
            .bytes(StreamProducers.nameAddress(producer), StreamProducers.nameLength(producer))
            .bytes(StreamProducers.nameAddress(record), StreamProducers.nameLength(record))
            .id(StreamProducers.millis(record), StreamProducers.sequence(record))
            .end();
      }
    }
    begin(XACK, entry).word(RESERVED_GROUP).word(COUNTERS);
    out.number(StreamProducers.added(stream)).number(StreamProducers.duplicates(stream)).end();
  }

  /**
   * Finds the lowest ID, from {@code id} on, that is pending in any consumer group. Stores the
   * result in {@code id}, or returns false if there is none.
   */
  private boolean findPending(long stream, StreamId id) {
    long millis = id.millis;
    long sequence = id.sequence;
    boolean found = false;
    for (long group = groups.first(stream); group != 0; group = groups.after(stream, group)) {
      long next = groups.pendingFrom(stream, group, millis, sequence);
      if (next != 0
          && (!found
              || id.compareTo(StreamPending.millis(next), StreamPending.sequence(next)) > 0)) {
        id.set(StreamPending.millis(next), StreamPending.sequence(next));
        found = true;
      }
    }
    return found;
  }

  /**
   * If a pending entry was deleted from the stream, adds a dummy with its ID so that XCLAIM works.
   *
   * @param pending the ID to check; this method advances it to the next pending ID
   * @return false if there is no next pending ID
   */
  private boolean addPlaceholderIfDeleted(long entry, StreamId pending) {
    long stream = StreamType.of(entry);
    if (!streams.contains(stream, pending.millis, pending.sequence)) {
      begin(XADD, entry).id(pending.millis, pending.sequence);
      out.word(PLACEHOLDER).word(PLACEHOLDER).end();
      if (pending.compareTo(top) > 0) {
        top.set(pending);
      }
    }
    return pending.increment() && findPending(stream, pending);
  }

  /**
   * Removes the dummy entries, which were added only so that XCLAIM could claim deleted IDs.
   *
   * <p>XTRIM removes the dummies at the start of the stream, and XDEL removes the rest. Only XDEL
   * raises the stream's max-deleted-entry-id.
   */
  private void deletePlaceholders(long entry, StreamId first) {
    long stream = StreamType.of(entry);
    StreamId id = new StreamId();
    id.set(first);
    while (id.increment() && findPending(stream, id)) {
      if (!streams.contains(stream, id.millis, id.sequence)) {
        begin(XDEL, entry).id(id.millis, id.sequence).end();
      }
    }
    begin(XTRIM, entry).word(MAXLEN).number(StreamHead.length(stream)).end();
  }

  private CommandWriter begin(byte[] command, long entry) {
    return out.word(command).bytes(Entry.keyAddress(entry), Entry.keyLength(entry));
  }

  private void write(long entry, long stream, long group) {
    out.word(XGROUP);
    begin(CREATE, entry)
        .bytes(StreamGroup.nameAddress(group), StreamGroup.nameLength(group))
        .id(StreamGroup.lastMillis(group), StreamGroup.lastSequence(group))
        .word(ENTRIESREAD)
        .number(Math.max(StreamGroup.UNKNOWN, StreamGroup.entriesRead(group)))
        .end();
    for (long consumer = groups.firstConsumer(stream, group);
        consumer != 0;
        consumer = groups.consumerAfter(stream, group, consumer)) {
      if (!StreamConsumer.isPlaceholder(consumer)) {
        out.word(XGROUP);
        begin(CREATECONSUMER, entry)
            .bytes(StreamGroup.nameAddress(group), StreamGroup.nameLength(group))
            .bytes(StreamConsumer.nameAddress(consumer), StreamConsumer.nameLength(consumer))
            .end();
      }
      for (long pending = groups.consumersPendingFrom(stream, consumer, 0, 0);
          pending != 0;
          pending = groups.nextPending()) {
        claim(entry, group, consumer, pending);
      }
    }
  }

  private void claim(long entry, long group, long consumer, long pending) {
    begin(XCLAIM, entry)
        .bytes(StreamGroup.nameAddress(group), StreamGroup.nameLength(group))
        .bytes(StreamConsumer.nameAddress(consumer), StreamConsumer.nameLength(consumer))
        .number(0)
        .id(StreamPending.millis(pending), StreamPending.sequence(pending))
        .word(TIME)
        .number(StreamPending.storedMillis(pending))
        .word(RETRYCOUNT)
        .number(StreamPending.deliveries(pending))
        .word(FORCE)
        .word(JUSTID)
        .end();
  }
}
