package dev.millrace.engine.timeseries;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.timeseries.store.Direction;
import dev.millrace.engine.timeseries.store.Series;
import dev.millrace.engine.timeseries.store.SeriesType;

/**
 * The commands that read one series.
 *
 * <p>Owned by: executor thread.
 */
final class SeriesReads {
  final RangeQuery query = new RangeQuery();
  final SampleReplies replies = new SampleReplies();
  final QueryLimits limits;
  final RangeReader reader;
  private final SeriesType type;
  private final LatestBucket latest;

  SeriesReads(SeriesType type, SeriesSettings settings) {
    this.type = type;
    limits = new QueryLimits(settings);
    reader = new RangeReader(type, query, limits);
    latest = new LatestBucket(type.links);
    type.onClose(replies::close);
  }

  void get(Call call) {
    if (call.argc() > 3) {
      throw Arguments.wrongArity(call);
    }
    long entry = Arguments.existing(call, 1, type);
    query.wantsLatest = call.argc() == 3;
    if (query.wantsLatest && !Keyword.LATEST.isAt(call, 2)) {
      throw Arguments.error("wrong 3rd argument");
    }
    replyNewest(call, entry);
  }

  void replyNewest(Call call, long entry) {
    long series = Series.of(entry);
    if (query.wantsLatest && latest.find(call.database(), entry)) {
      replies.sample(call.reply(), latest.time, latest.value);
    } else if (Series.count(series) > 0) {
      replies.sample(call.reply(), Series.lastTime(series), Series.lastValue(series));
    } else {
      call.reply().array(0);
    }
  }

  void range(Call call, Direction direction) {
    long entry = Arguments.existing(call, 1, type);
    query.parse(call, 2, direction);
    limits.begin();
    reader.estimate(Series.of(entry));
    limits.begin();
    replyRange(call, entry);
  }

  void replyRange(Call call, long entry) {
    call.reply().begin();
    call.reply().endArray(reader.read(call.database(), entry, replies.to(call.reply())));
  }
}
