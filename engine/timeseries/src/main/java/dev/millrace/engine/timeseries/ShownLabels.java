package dev.millrace.engine.timeseries;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.timeseries.store.Labels;
import java.util.List;

/**
 * The labels that a query across series shows: none, all (WITHLABELS) or some (SELECTED_LABELS).
 *
 * <p>Owned by: executor thread.
 */
final class ShownLabels {
  private static final List<Keyword> AFTER_LIST =
      List.of(
          Keyword.FILTER,
          Keyword.WITHLABELS,
          Keyword.AGGREGATION,
          Keyword.ALIGN,
          Keyword.COUNT,
          Keyword.FILTER_BY_TS,
          Keyword.FILTER_BY_VALUE,
          Keyword.GROUPBY,
          Keyword.REDUCE);

  boolean showsAll;

  // The arguments that name the selected labels are [first, end).
  int first;
  int end;

  void parse(Call call) {
    showsAll = Keyword.WITHLABELS.find(call, 1) != 0;
    first = Keyword.SELECTED_LABELS.find(call, 1) + 1;
    end = first;
    if (first > 1) {
      while (end < call.argc() && AFTER_LIST.stream().noneMatch(word -> word.isAt(call, end))) {
        end++;
      }
      if (showsAll) {
        throw Arguments.error("cannot accept WITHLABELS and SELECT_LABELS together");
      }
      if (end == first) {
        throw Arguments.error("SELECT_LABELS should have at least 1 parameter");
      }
    }
  }

  static void replyAll(ReplyWriter reply, long series) {
    SampleReplies.entries(reply, Labels.count(series));
    for (long label = Labels.first(series); label != 0; label = Labels.next(series, label)) {
      SampleReplies.entry(reply, 2);
      SampleReplies.name(reply, label);
      SampleReplies.name(reply, Labels.value(label));
    }
  }

  void reply(Call call, long series) {
    ReplyWriter reply = call.reply();
    if (showsAll) {
      replyAll(reply, series);
      return;
    }
    SampleReplies.entries(reply, end - first);
    for (int i = first; i < end; i++) {
      SampleReplies.entry(reply, 2);
      reply.bulk(call.address(i), call.length(i));
      long value = Labels.valueOf(series, call.address(i), call.length(i));
      if (value == 0) {
        reply.nullBulk();
      } else {
        SampleReplies.name(reply, value);
      }
    }
  }
}
