package dev.millrace.tools.analysis;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.format.TimeSpan;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.offline.StreamKeys;
import dev.millrace.engine.offline.StreamWrites;
import dev.millrace.engine.offline.WritesByPrefix;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.BranchTimes;
import dev.millrace.tools.aof.StreamRange;
import dev.millrace.tools.bucket.Progress;
import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Counts the writes in {@link StreamRange}s, grouped by time, command, key prefix and key.
 *
 * <p>Owned by: one thread.
 */
final class WriteCounts {
  private static final int COMMANDS_MAX = 4096;

  public final WriteRate.Sum total = new WriteRate.Sum();
  final WriteRate.Sum untimed = new WriteRate.Sum();
  final WriteRate rate = new WriteRate();
  final Map<String, long[]> commands = new HashMap<>();
  final WritesByPrefix prefixes = new WritesByPrefix();
  final FrequentKeys keysByWrites = new FrequentKeys();
  final FrequentKeys keysByBytes = new FrequentKeys();

  /** The ranges that were counted. */
  final List<StreamRange> counted = new ArrayList<>();

  /** The ranges that retention deleted before they could be counted. */
  public final List<StreamRange> skipped = new ArrayList<>();

  /** Reads the ranges, and reports its progress to {@code report}. */
  void add(List<StreamRange> ranges, Consumer<String> report) throws IOException {
    long megabytes = ranges.stream().mapToLong(range -> range.to() - range.start()).sum() >> 20;
    Progress progress = new Progress(report);
    try (StreamKeys keys = new StreamKeys();
        Work work = Work.begin("counting the writes", megabytes << 20)) {
      for (StreamRange range : ranges) {
        add(
            range,
            keys.commands(),
            report,
            bytes -> {
              work.advance(bytes);
              progress.add(bytes, done -> "read " + done + " of " + megabytes + " MB");
            });
      }
    }
  }

  private void add(
      StreamRange range, CommandTable table, Consumer<String> report, LongConsumer progress)
      throws IOException {
    Branch branch = range.branch();
    for (StreamRange rest = range; !rest.isEmpty(); ) {
      try {
        rest.read(table, new Pass(rest, table, new Progress(report)), progress);
        counted.add(rest);
        return;
      } catch (StreamRange.OvertakenException gone) {
        if (rest.from() < gone.start) {
          counted.add(new StreamRange(branch, rest.from(), gone.start));
        }
        skipped.add(
            new StreamRange(
                branch, Math.max(rest.from(), gone.start), Math.min(rest.to(), gone.end)));
        rest = new StreamRange(branch, gone.end, rest.to());
      }
    }
  }

  /** Counts the writes of one range, tracking the current time and the selected database. */
  private final class Pass implements StreamWrites.Visitor {
    private final StreamRange range;
    private final CommandTable table;
    private final Progress search;
    private final Iterator<TimeMark> marks;
    private @Nullable TimeMark mark;
    private WriteRate.Sum interval = untimed;
    private long intervalEnd;
    private OptionalInt databaseAtStart = OptionalInt.empty();
    private int database;

    Pass(StreamRange range, CommandTable table, Progress search) throws IOException {
      this.range = range;
      this.table = table;
      this.search = search;
      BranchTimes times = range.branch().times();
      mark = times.lastUpTo(range.from());
      marks = times.from(range.from() + 1);
    }

    @Override
    public void write(String command, int selected, long end, int bytes) throws IOException {
      database = selected != StreamWrites.UNKNOWN_DATABASE ? selected : databaseAtStart();
      if (end > intervalEnd) {
        findInterval(end);
      }
      interval.add(1, bytes);
      total.add(1, bytes);
      String name =
          commands.size() < COMMANDS_MAX || commands.containsKey(command) ? command : "(others)";
      long[] pair = commands.computeIfAbsent(name, _ -> new long[2]);
      pair[0]++;
      pair[1] += bytes;
    }

    @Override
    public void key(long address, int length, long bytes) {
      prefixes.key(address, length, bytes);
      keysByWrites.add(database, address, length, 1);
      keysByBytes.add(database, address, length, bytes);
    }

    private int databaseAtStart() throws IOException {
      if (databaseAtStart.isEmpty()) {
        databaseAtStart =
            OptionalInt.of(
                range.databaseAtStart(
                    table,
                    bytes ->
                        search.add(
                            bytes, done -> "searched " + done + " MB for the selected database")));
      }
      return databaseAtStart.getAsInt();
    }

    private void findInterval(long end) {
      while (marks.hasNext()) {
        TimeMark before = mark;
        mark = marks.next();
        if (mark.offset() >= end) {
          interval =
              before != null && TimeSpan.areClose(before, mark) ? rate.at(mark.millis()) : untimed;
          intervalEnd = mark.offset();
          return;
        }
      }
      interval = untimed;
      intervalEnd = Long.MAX_VALUE;
    }
  }
}
