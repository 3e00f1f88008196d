package dev.millrace.engine.timeseries;

import static dev.millrace.engine.timeseries.Arguments.error;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Scratch;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.struct.Tree;
import dev.millrace.engine.struct.TreeCursor;
import dev.millrace.engine.timeseries.store.Direction;
import dev.millrace.engine.timeseries.store.Name;
import dev.millrace.engine.timeseries.store.Series;
import dev.millrace.engine.timeseries.store.SeriesType;

/**
 * The commands that select series by their labels. They reply in the order of the keys.
 *
 * <p>Owned by: executor thread.
 */
final class LabelQueries {
  private static final CommandError ACROSS_SHARDS =
      error(
          "a query by labels would miss the series of other shards; set ts-shard-local-queries"
              + " yes and query every master");
  private static final CommandError NO_PERMISSION =
      new CommandError(
          "NOPERM TSDB: current user doesn't have read permission to one or more keys that"
              + " match the specified filter");

  private final SeriesSettings settings;
  private final SeriesReads reads;
  private final LabelFilter filter;
  private final ShownLabels labels = new ShownLabels();
  private final Groups groups;

  /** The entries that the running command has selected. */
  private final Tree matches;

  private final TreeCursor cursor = new TreeCursor();

  LabelQueries(SeriesType type, SeriesSettings settings, SeriesReads reads, Scratch scratch) {
    this.settings = settings;
    this.reads = reads;
    filter = new LabelFilter(type.index, reads.limits);
    groups = new Groups(type, reads, labels, scratch);
    matches = type.newTree(LabelQueries::compareKeys);
  }

  static int compareKeys(long entry, long other) {
    return Memory.compare(
        Entry.keyAddress(entry),
        Entry.keyLength(entry),
        Entry.keyAddress(other),
        Entry.keyLength(other));
  }

  static void replyKey(ReplyWriter reply, long entry) {
    reply.bulk(Entry.keyAddress(entry), Entry.keyLength(entry));
  }

  private void select(Call call) {
    if (call.keyspace().hasSlots() && !settings.shardLocalQueries.value()) {
      throw ACROSS_SHARDS;
    }
    Database database = call.database();
    reads.limits.begin();
    filter.forEach(
        database,
        series -> {
          long key = Name.address(Series.key(series));
          int length = Name.length(Series.key(series));
          long entry = database.findQuietly(key, length, call.keyspace().hash(key, length));
          if (entry != 0 && !database.isCopy(entry)) {
            matches.insert(0, entry);
          }
        });
  }

  private void selectToRead(Call call) {
    select(call);
    for (matches.first(cursor); cursor.isOnItem(); cursor.next()) {
      long entry = cursor.item();
      if (!call.client()
          .user()
          .mayReadKey(
              call.command(), call.request(), Entry.keyAddress(entry), Entry.keyLength(entry))) {
        throw NO_PERMISSION;
      }
      call.database().touchForRead(entry);
    }
  }

  void queryIndex(Call call) {
    filter.parse(call, 1, call.argc());
    try (matches) {
      select(call);
      call.reply().set(matches.size());
      for (matches.first(cursor); cursor.isOnItem(); cursor.next()) {
        replyKey(call.reply(), cursor.item());
      }
    }
  }

  void getMany(Call call) {
    int at = Keyword.FILTER.find(call, 1);
    if (at == 0) {
      throw Arguments.wrongArity(call);
    }
    reads.query.wantsLatest = Keyword.LATEST.find(call, 1) != 0;
    labels.parse(call);
    filter.parse(call, at + 1, call.argc());
    try (matches) {
      selectToRead(call);
      SampleReplies.entries(call.reply(), matches.size());
      for (matches.first(cursor); cursor.isOnItem(); cursor.next()) {
        beginSeries(call, cursor.item(), 2);
        reads.replyNewest(call, cursor.item());
      }
    }
  }

  /** Writes a series' key and labels. In RESP3 the labels begin an array of this many elements. */
  private void beginSeries(Call call, long entry, int elements) {
    reads.limits.produced(labels.end - labels.first);
    SampleReplies.entry(call.reply(), 3);
    replyKey(call.reply(), entry);
    if (call.reply().protocol() != 2) {
      call.reply().array(elements);
    }
    labels.reply(call, Series.of(entry));
  }

  void rangeMany(Call call, Direction direction) {
    reads.query.parse(call, 1, direction);
    int at = Keyword.FILTER.find(call, 1);
    if (at == 0) {
      throw error("missing FILTER argument");
    }
    labels.parse(call);
    int groupBy = Keyword.GROUPBY.find(call, 1);
    int end = groupBy == 0 ? call.argc() : groupBy;
    if (end <= at + 1) {
      throw error(
          end < at
              ? "GROUPBY should always come after filter"
              : "missing labels for filter argument");
    }
    filter.parse(call, at + 1, end);
    if (groupBy != 0) {
      groups.parse(call, groupBy);
    }
    try (matches) {
      selectToRead(call);
      reads.limits.begin();
      for (matches.first(cursor); cursor.isOnItem(); cursor.next()) {
        reads.reader.estimate(Series.of(cursor.item()));
      }
      reads.limits.begin();
      if (groupBy == 0) {
        replyRanges(call);
      } else {
        groups.reply(call, matches);
      }
    }
  }

  private void replyRanges(Call call) {
    ReplyWriter reply = call.reply();
    SampleReplies.entries(reply, matches.size());
    for (matches.first(cursor); cursor.isOnItem(); cursor.next()) {
      beginSeries(call, cursor.item(), 3);
      if (reply.protocol() != 2) {
        reply.map(1);
        reply.bulk("aggregators");
        reply.array(reads.query.aggregators.size());
        reads.query.aggregators.forEach(each -> reply.bulk(each.word));
      }
      reads.replyRange(call, cursor.item());
    }
  }
}
