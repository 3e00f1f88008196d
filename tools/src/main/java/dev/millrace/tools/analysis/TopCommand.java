package dev.millrace.tools.analysis;

import static dev.millrace.tools.analysis.ReportOptions.number;
import static dev.millrace.tools.analysis.ReportOptions.object;
import static dev.millrace.tools.analysis.ReportOptions.percent;
import static dev.millrace.tools.analysis.ReportOptions.printable;

import dev.millrace.engine.offline.StreamWrites;
import dev.millrace.engine.offline.WritesByPrefix;
import dev.millrace.engine.protocol.Json;
import dev.millrace.tools.aof.Columns;
import dev.millrace.tools.aof.LiveFiles;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.LocationOptions;
import dev.millrace.tools.aof.StreamRange;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * {@code millrace aof top}: reports the commands, key prefixes and keys with the most writes in a
 * period.
 */
@Command(
    name = "top",
    description = {
      "Chart the write rate, and list the commands, key prefixes and keys with the most writes and bytes.",
      "Commands count as they were replicated: an expiry as DEL, a script as the commands it ran."
    },
    mixinStandardHelpOptions = true)
public final class TopCommand implements Callable<Integer> {
  private final PrintWriter out;

  @Parameters(
      paramLabel = "DIR",
      description =
          "A server's data directory, its AOF directory, or a backup." + LocationOptions.OR_BUCKET)
  private String where = "";

  @Mixin private final Period period = new Period();
  @Mixin private final ReportOptions report = new ReportOptions();
  @Mixin private final LocationOptions locations = new LocationOptions();

  public TopCommand(PrintWriter out) {
    this.out = out;
  }

  @Override
  public Integer call() throws IOException {
    try (Location location = locations.open(where)) {
      Set<String> notes = new LinkedHashSet<>();
      List<StreamRange> wanted =
          LiveFiles.retrying(
              () -> period.rangesIn(location.timelines(), notes::add, Period.Holes.FAIL));
      WriteCounts counts = new WriteCounts();
      counts.add(
          wanted.stream().flatMap(range -> range.runs().stream()).toList(), report::progress);
      List<StreamRange> ranges = counts.counted;
      for (StreamRange range : counts.skipped) {
        notes.add(range.branch().address() + ": " + LiveFiles.skipped(range.from(), range.to()));
      }
      // The segments were verified while they were read. Add any notes from that verification to
      // the report.
      for (StreamRange range : ranges) {
        for (String note : range.branch().warnings()) {
          notes.add(range.branch().address() + ": " + note);
        }
      }
      if (counts.untimed.writes > 0) {
        notes.add(
            "the times of "
                + number(counts.untimed.writes)
                + " writes are not known; they are counted, but not in the write rate");
      }
      if (report.isJson()) {
        out.println(Json.of(json(ranges, List.copyOf(notes), counts)));
      } else {
        ranges.forEach(range ->
            out.printf(
                "%s, offsets %d to %d%n", range.branch().address(), range.from(), range.to()));
        notes.forEach(note -> out.println("Note: " + note));
        print(counts);
      }
    }
    return CommandLine.ExitCode.OK;
  }

  private void print(WriteCounts counts) {
    out.printf("%s writes, %s bytes%n", number(counts.total.writes), number(counts.total.bytes));
    if (counts.total.writes > 0) {
      counts.rate.print(out);
      printGroups(
          "Commands",
          WritesByPrefix.topOf(counts.commands, report.count()),
          counts.total.writes,
          counts.total.bytes);
      printGroups(
          "Prefixes",
          counts.prefixes.top(report.count()),
          counts.keysByWrites.total(),
          counts.keysByBytes.total());
      printKeys("writes", counts.keysByWrites);
      printKeys("bytes", counts.keysByBytes);
    }
  }

  private void printGroups(String title, List<WritesByPrefix.Row> rows, long writes, long bytes) {
    out.printf("%n%s%n", title);
    Columns table = new Columns(">writes", ">share", ">bytes", ">share", "name");
    for (WritesByPrefix.Row row : rows) {
      table.add(
          number(row.writes()),
          percent(row.writes(), writes),
          number(row.bytes()),
          percent(row.bytes(), bytes),
          printable(row.name()));
    }
    table.print(out);
  }

  private void printKeys(String unit, FrequentKeys keys) {
    out.printf("%nKeys by %s%s%n", unit, keys.hasHotKey() ? "" : ": no key stands out");
    List<FrequentKeys.Row> rows = keys.top(report.count());
    Columns table = new Columns(">" + unit, ">share", ">db", "key");
    for (FrequentKeys.Row row : rows) {
      long middle = (row.min() + row.max()) / 2;
      String error = row.min() == row.max() ? "" : " ±" + number(row.max() - middle);
      table.add(
          number(middle) + error,
          percent(middle, keys.total()),
          Objects.toString(database(row), "?"),
          ReportOptions.visible(row.key().name().toString()));
    }
    if (!rows.isEmpty()) {
      table.print(out);
    }
    long others = keys.unlistedMax(report.count());
    if (others > 0) {
      out.printf("  No %skey has more than %s.%n", rows.isEmpty() ? "" : "other ", number(others));
    }
  }

  private Object json(List<StreamRange> ranges, List<String> notes, WriteCounts counts) {
    return object(
        "sources",
            ranges.stream()
                .map(range ->
                    object(
                        "address",
                        range.branch().address(),
                        "from",
                        range.from(),
                        "to",
                        range.to()))
                .toList(),
        "notes", notes,
        "writes", counts.total.writes,
        "bytes", counts.total.bytes,
        "rate", counts.rate.json(),
        "commands", json(WritesByPrefix.topOf(counts.commands, report.count())),
        "prefixes", json(counts.prefixes.top(report.count())),
        "by_writes", json(counts.keysByWrites),
        "by_bytes", json(counts.keysByBytes));
  }

  private static Object json(List<WritesByPrefix.Row> rows) {
    return rows.stream()
        .map(row ->
            object("name", printable(row.name()), "writes", row.writes(), "bytes", row.bytes()))
        .toList();
  }

  private Object json(FrequentKeys keys) {
    return object(
        "stands_out", keys.hasHotKey(),
        "unlisted_max", keys.unlistedMax(report.count()),
        "keys",
            keys.top(report.count()).stream()
                .map(row ->
                    object(
                        "key",
                        row.key().name().toString(),
                        "db",
                        database(row),
                        "min",
                        row.min(),
                        "max",
                        row.max()))
                .toList());
  }

  private static @Nullable Integer database(FrequentKeys.Row row) {
    return row.key().database() == StreamWrites.UNKNOWN_DATABASE ? null : row.key().database();
  }
}
