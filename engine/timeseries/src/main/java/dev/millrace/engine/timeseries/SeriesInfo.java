package dev.millrace.engine.timeseries;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.timeseries.store.Chunk;
import dev.millrace.engine.timeseries.store.Direction;
import dev.millrace.engine.timeseries.store.DuplicatePolicy;
import dev.millrace.engine.timeseries.store.Rule;
import dev.millrace.engine.timeseries.store.SampleScan;
import dev.millrace.engine.timeseries.store.Series;
import dev.millrace.engine.timeseries.store.SeriesType;
import java.util.Locale;

/**
 * TS.INFO.
 *
 * <p>Owned by: executor thread.
 */
final class SeriesInfo implements CommandHandler {
  private final SeriesType type;
  private final SampleScan scan;

  SeriesInfo(SeriesType type) {
    this.type = type;
    this.scan = type.newScan();
  }

  private static ReplyWriter field(ReplyWriter reply, String name) {
    reply.simple(name);
    return reply;
  }

  @Override
  public void run(Call call) {
    if (call.argc() > 3) {
      throw Arguments.wrongArity(call);
    }
    long entry = Arguments.existing(call, 1, type);
    type.links.expirePartners(call.database(), entry);
    long series = Series.of(entry);
    boolean isDebug = Keyword.DEBUG.isAt(call, 2);
    ReplyWriter reply = call.reply();
    reply.map(isDebug ? 16 : 14);
    field(reply, "totalSamples").integer(Series.count(series) - expiredSamples(series));
    field(reply, "memoryUsage").integer(type.externalBytes(entry));
    scan.open(series, Series.retainedFrom(series), Long.MAX_VALUE, Direction.FORWARD);
    field(reply, "firstTimestamp").integer(scan.next() ? scan.samples.time(0) : 0);
    field(reply, "lastTimestamp").integer(Series.lastTime(series));
    field(reply, "retentionTime").integer(Series.retention(series));
    field(reply, "chunkCount").integer(type.chunks.size(series));
    field(reply, "chunkSize").integer(Series.chunkSize(series));
    field(reply, "chunkType").simple(Series.encoding(series).name().toLowerCase(Locale.ROOT));
    reply.simple("duplicatePolicy");
    if (Series.policy(series) == DuplicatePolicy.UNSET) {
      reply.nullBulk();
    } else {
      reply.simple(Series.policy(series).name().toLowerCase(Locale.ROOT));
    }
    ShownLabels.replyAll(field(reply, "labels"), series);
    replyLinks(call, entry);
    field(reply, "ignoreMaxTimeDiff").integer(Series.ignoreTime(series));
    field(reply, "ignoreMaxValDiff").doubleValue(Series.ignoreValue(series));
    if (isDebug) {
      field(reply, "keySelfName").bulk(call.address(1), call.length(1));
      replyChunks(field(reply, "Chunks"), series);
    }
  }

  /** The samples beyond the retention period that are still stored. */
  private long expiredSamples(long series) {
    long from = Series.retainedFrom(series);
    long expired = 0;
    long chunk = type.chunks.seek(series, 0);
    for (; Chunk.lastTime(chunk) < from; chunk = type.chunks.next()) {
      expired += Chunk.count(chunk);
    }
    return expired
        + (scan.open(series, Chunk.firstTime(chunk), from - 1, Direction.FORWARD).next()
            ? scan.samples.size()
            : 0);
  }

  private void replyLinks(Call call, long entry) {
    ReplyWriter reply = field(call.reply(), "sourceKey");
    long source = type.links.sourceOf(call.database(), entry);
    if (source == 0) {
      reply.nullBulk();
    } else {
      reply.bulk(Entry.keyAddress(source), Entry.keyLength(source));
    }
    SampleReplies.entries(field(reply, "rules"), type.links.count(call.database(), entry));
    for (long rule = Series.firstRule(Series.of(entry)); rule != 0; rule = Rule.next(rule)) {
      if (type.links.destinationOf(call.database(), entry, rule) != 0) {
        SampleReplies.entry(reply, 4);
        SampleReplies.name(reply, Rule.destination(rule));
        if (reply.protocol() != 2) {
          reply.array(3);
        }
        reply.integer(Rule.duration(rule));
        reply.simple(Rule.aggregator(rule).title);
        reply.integer(Rule.alignment(rule));
      }
    }
  }

  private void replyChunks(ReplyWriter reply, long series) {
    reply.array(type.chunks.size(series));
    for (long chunk = type.chunks.seek(series, 0); chunk != 0; chunk = type.chunks.next()) {
      int count = Chunk.count(chunk);
      reply.map(5);
      field(reply, "startTimestamp").integer(count == 0 ? -1 : Chunk.firstTime(chunk));
      field(reply, "endTimestamp").integer(count == 0 ? -1 : Chunk.lastTime(chunk));
      field(reply, "samples").integer(count);
      field(reply, "size").integer(Chunk.capacity(chunk));
      field(reply, "bytesPerSample")
          .doubleValue(count == 0 ? 0 : (float) Chunk.capacity(chunk) / count);
    }
  }
}
