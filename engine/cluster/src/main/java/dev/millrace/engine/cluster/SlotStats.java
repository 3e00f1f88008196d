package dev.millrace.engine.cluster;

import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Host;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.state.SlotArguments;
import dev.millrace.engine.cluster.state.SlotTable;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandHandler;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * CLUSTER SLOT-STATS, as Redis answers it with {@code cluster-slot-stats-enabled no}: the only
 * metric is {@code key-count}.
 *
 * <p>Runs on: executor thread.
 */
record SlotStats(Cluster cluster, Host host) implements CommandHandler {
  private static final int DEFAULT_LIMIT = 16;

  @Override
  public void run(Call call) {
    List<Integer> slots =
        switch (call.text(2).toLowerCase(Locale.ROOT)) {
          case "slotsrange" -> range(call);
          case "orderby" -> ordered(call);
          default -> throw CommandError.SYNTAX;
        };
    call.reply().array(slots.size());
    for (int slot : slots) {
      call.reply().array(2);
      call.reply().integer(slot);
      call.reply().map(1);
      call.reply().bulk("key-count");
      call.reply().integer(host.keys(slot));
    }
  }

  private List<Integer> range(Call call) {
    if (call.argc() != 5) {
      throw CommandError.SYNTAX;
    }
    int first = SlotArguments.slot(call, 3);
    int last = SlotArguments.slot(call, 4);
    if (first > last) {
      throw new CommandError(
          "ERR Start slot number " + first + " is greater than end slot number " + last);
    }
    return ofThisShard(first, last).toList();
  }

  private List<Integer> ordered(Call call) {
    if (!call.text(3).equalsIgnoreCase("key-count")) {
      throw new CommandError("ERR Unrecognized sort metric for ORDERBY.");
    }
    Comparator<Integer> ascending = Comparator.comparingLong(slot -> host.keys(slot));
    Comparator<Integer> order = ascending.reversed();
    long limit = DEFAULT_LIMIT;
    for (int i = 4; i < call.argc(); i++) {
      String option = call.text(i).toLowerCase(Locale.ROOT);
      if (option.equals("limit") && i + 1 < call.argc()) {
        i++;
        limit = call.longArgument(i);
      } else if (option.equals("asc")) {
        order = ascending;
      } else if (!option.equals("desc")) {
        throw CommandError.SYNTAX;
      }
    }
    if (limit < 1 || limit > SlotTable.SLOTS) {
      throw new CommandError(
          "ERR Limit has to lie in between 1 and 16384 (maximum number of slots).");
    }
    return ofThisShard(0, SlotTable.SLOTS - 1).sorted(order).limit(limit).toList();
  }

  private Stream<Integer> ofThisShard(int first, int last) {
    Node self = cluster.nodes().self();
    Node master = self.master() == null ? self : self.master();
    return IntStream.rangeClosed(first, last)
        .filter(slot -> cluster.slots().owner(slot) == master)
        .boxed();
  }
}
