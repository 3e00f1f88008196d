package dev.millrace.engine.timeseries;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Longs;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Scratch;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.struct.Tree;
import dev.millrace.engine.struct.TreeCursor;
import dev.millrace.engine.timeseries.store.Aggregator;
import dev.millrace.engine.timeseries.store.Direction;
import dev.millrace.engine.timeseries.store.Labels;
import dev.millrace.engine.timeseries.store.Name;
import dev.millrace.engine.timeseries.store.Series;
import dev.millrace.engine.timeseries.store.SeriesType;
import java.util.List;

/**
 * GROUPBY and REDUCE: combines the series that share the value of a label into one series.
 *
 * <p>Owned by: executor thread.
 */
final class Groups {
  private static final String REDUCER = "__reducer__";
  private static final String SOURCE = "__source__";
  private static final String BAD_REDUCER = "Invalid reducer type";

  private final SeriesReads reads;
  private final ShownLabels labels;
  private final Scratch scratch;
  private final Reduction reduction;

  /** The selected entries that have the label, by its value and then by key. */
  private final Tree sorted;

  private final TreeCursor cursor = new TreeCursor();

  /** The entries of the group that is being written. */
  private final Longs members = new Longs();

  private Aggregator reducer = Aggregator.SUM;
  private long label;
  private int labelLength;

  Groups(SeriesType type, SeriesReads reads, ShownLabels labels, Scratch scratch) {
    this.reads = reads;
    this.labels = labels;
    this.scratch = scratch;
    reduction = new Reduction(type, reads.limits);
    sorted =
        type.newTree((entry, other) -> {
          int order = Name.compare(valueOf(entry), valueOf(other));
          return order != 0 ? order : LabelQueries.compareKeys(entry, other);
        });
    type.onClose(members::close);
  }

  private long valueOf(long entry) {
    return Labels.valueOf(Series.of(entry), label, labelLength);
  }

  void parse(Call call, int at) {
    if (at + 4 != call.argc() || !Keyword.REDUCE.isAt(call, at + 2)) {
      throw Arguments.wrongArity(call);
    }
    label = call.address(at + 1);
    labelLength = call.length(at + 1);
    reducer = Arguments.aggregator(call.address(at + 3), call.length(at + 3), BAD_REDUCER);
    if (reducer == Aggregator.FIRST || reducer == Aggregator.LAST || reducer == Aggregator.TWA) {
      throw Arguments.error(BAD_REDUCER);
    }
    if (reads.query.aggregators.size() > 1) {
      throw Arguments.error("GROUPBY is not allowed when multiple aggregators are specified");
    }
    reads.query.isGrouped = true;
    reduction.begin(reducer);
  }

  void reply(Call call, Tree matches) {
    try (sorted) {
      for (matches.first(cursor); cursor.isOnItem(); cursor.next()) {
        if (valueOf(cursor.item()) != 0) {
          sorted.insert(0, cursor.item());
        }
      }
      long count = 0;
      for (sorted.first(cursor); cursor.isOnItem(); count++) {
        nextGroup();
      }
      SampleReplies.entries(call.reply(), count);
      for (sorted.first(cursor); cursor.isOnItem(); ) {
        replyHead(call, nextGroup());
        replySamples(call);
      }
    } finally {
      members.clear();
      reduction.clear();
      scratch.done();
    }
  }

  /** Collects the members of the group at the cursor, and returns the value that they share. */
  private long nextGroup() {
    long value = valueOf(cursor.item());
    members.clear();
    do {
      members.add(cursor.item());
    } while (cursor.next() && Name.compare(value, valueOf(cursor.item())) == 0);
    return value;
  }

  private void replySamples(Call call) {
    RangeQuery query = reads.query;
    Direction direction = query.direction;
    long count = query.count;
    if (direction == Direction.REVERSE && !query.aggregators.isEmpty()) {
      // Redis aggregates the members of a group forward, and reverses only the result.
      query.direction = Direction.FORWARD;
      query.count = Long.MAX_VALUE;
    }
    for (long i = 0; i < members.size(); i++) {
      reads.reader.read(call.database(), members.get(i), reduction);
    }
    query.direction = direction;
    query.count = count;
    call.reply().begin();
    call.reply().endArray(reduction.drain(query, reads.replies.to(call.reply())));
  }

  private void replyHead(Call call, long value) {
    ReplyWriter reply = call.reply();
    SampleReplies.entry(reply, 3);
    long name = scratch.reserve(labelLength + 2L + Name.length(value));
    reply.bulk(
        name,
        join(join(name, label, labelLength, '='), Name.address(value), Name.length(value), '=')
            - 1
            - name);
    if (reply.protocol() == 2) {
      replyLabels(call, value);
      return;
    }
    reply.array(4);
    replyLabels(call, value);
    reply.map(1);
    reply.bulk("reducers");
    reply.array(1);
    reply.bulk(reducer.word);
    reply.map(1);
    reply.bulk("sources");
    reply.array(members.size());
    for (long i = 0; i < members.size(); i++) {
      LabelQueries.replyKey(reply, members.get(i));
    }
  }

  private static long join(long to, long address, int length, char separator) {
    Memory.copy(address, to, length);
    Memory.putByte(to + length, (byte) separator);
    return to + length + 1;
  }

  private void replyLabels(Call call, long value) {
    ReplyWriter reply = call.reply();
    if (labels.showsAll) {
      SampleReplies.entries(reply, reply.protocol() == 2 ? 3 : 1);
      SampleReplies.entry(reply, 2);
      reply.bulk(label, labelLength);
      SampleReplies.name(reply, value);
      for (String name : reply.protocol() == 2 ? List.of(REDUCER, SOURCE) : List.<String>of()) {
        reply.array(2);
        reply.bulk(name);
        replyGenerated(reply, name);
      }
      return;
    }
    reads.limits.produced((labels.end - labels.first) * members.size());
    SampleReplies.entries(reply, labels.end - labels.first);
    for (int i = labels.first; i < labels.end; i++) {
      SampleReplies.entry(reply, 2);
      reply.bulk(call.address(i), call.length(i));
      if (Memory.compare(call.address(i), call.length(i), label, labelLength) == 0) {
        SampleReplies.name(reply, value);
      } else {
        replyGenerated(reply, call.request().text(i, REDUCER.length() + 1));
      }
    }
  }

  private void replyGenerated(ReplyWriter reply, String name) {
    switch (name) {
      case REDUCER -> reply.bulk(reducer.word);
      case SOURCE -> {
        long bytes = 0;
        for (long i = 0; i < members.size(); i++) {
          bytes += Entry.keyLength(members.get(i)) + 1L;
        }
        long keys = scratch.reserve(bytes);
        long at = keys;
        for (long i = 0; i < members.size(); i++) {
          at = join(at, Entry.keyAddress(members.get(i)), Entry.keyLength(members.get(i)), ',');
        }
        reply.bulk(keys, bytes - 1);
      }
      default -> reply.nullBulk();
    }
  }
}
