package dev.millrace.tools.analysis;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.format.TimeSpan;
import dev.millrace.engine.command.MigrationLabel;
import dev.millrace.engine.offline.KeySelection;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.engine.offline.StreamKeys;
import dev.millrace.engine.offline.StreamWrites;
import dev.millrace.tools.aof.Background;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.CommandText;
import dev.millrace.tools.aof.KeyText;
import dev.millrace.tools.aof.LiveFiles;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.LocationOptions;
import dev.millrace.tools.aof.Moment;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.aof.StreamCursor;
import dev.millrace.tools.aof.StreamRange;
import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.foreign.MemorySegment;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace history}: lists the changes to a key, as far back as the AOF reaches. */
@Command(
    name = "history",
    description = {
      "List the commands in an AOF that changed a key, each with its replication offset, the"
          + " time at which it was written, and its database. Commands appear as they were"
          + " replicated: an expiry as DEL, a script as the commands it ran.",
      "Pass an offset to `millrace restore --to` to get the key as it was before that command."
    },
    mixinStandardHelpOptions = true)
public final class HistoryCommand implements Callable<Integer> {

  private final PrintWriter out;

  @Parameters(
      index = "0",
      paramLabel = "DIR",
      description =
          "The server's data directory or its AOF directory (appendonlydir)."
              + LocationOptions.OR_BUCKET)
  private String where = "";

  @Mixin private final LocationOptions locations = new LocationOptions();

  @Parameters(
      index = "1",
      paramLabel = "KEY",
      description = "The exact key name, with \\xHH for any byte.")
  private String key = "";

  @Mixin private final Period period = new Period();

  @Option(names = "--full", description = "Print values in full, without truncation.")
  private boolean full;

  @Option(names = "--hex", description = "KEY is in hexadecimal, for a binary name.")
  private boolean hex;

  private List<byte[]> names = List.of();
  private @Nullable TimeMark before;
  private @Nullable TimeMark after;

  /** The currently selected database; null if no SELECT has been read yet. */
  private @Nullable String database;

  private String migration = "";
  private long commands;
  private boolean hasTimeSeries;
  private final Set<String> problems = new LinkedHashSet<>();

  /** Creates the command, which prints to {@code out}. */
  public HistoryCommand(PrintWriter out) {
    this.out = out;
  }

  @Override
  public Integer call() throws IOException {
    names = hex ? List.of(HexFormat.of().parseHex(key)) : KeyText.candidates(key);
    try (Location location = locations.open(where);
        StreamKeys keys = new StreamKeys()) {
      Set<String> notes = new LinkedHashSet<>();
      List<StreamRange> ranges =
          LiveFiles.retrying(() ->
              period.rangesIn(
                  location.timelines(), notes::add, hole -> problems.add(FileErrors.of(hole))));
      notes.forEach(note -> out.println("# " + note));
      for (StreamRange range : ranges) {
        Branch branch = range.branch();
        if (ranges.size() > 1) {
          out.println("# in " + branch.address());
        }
        out.println(
            branch.isRestorable()
                ? "# the oldest offset to restore to is " + branch.start()
                : "# no offset can be restored");
        try (Work work = Work.begin("searching the AOF", range.to() - range.from())) {
          list(range, keys, work);
        }
        if (hasTimeSeries && branch.isRestorable()) {
          reportWriters(range);
        }
      }
    }
    // What is intact has been listed, because it helps to choose an offset before the damage.
    if (!problems.isEmpty()) {
      throw new IOException("the list may lack commands: " + String.join("; ", problems));
    }
    if (commands == 0) {
      out.println(
          "# no command in "
              + (period.isGiven() ? "this period" : "the AOF")
              + " changed this key");
    }
    return CommandLine.ExitCode.OK;
  }

  /** A compaction rule writes its destination without any command that names it. */
  private void reportWriters(StreamRange range) throws IOException {
    for (long offset : List.of(range.from(), range.to())) {
      RestorePoint point =
          RestorePoint.verified(range.branch(), range.branch().restorableFrom(offset), null);
      try (PastKeys past = point.load(new KeySelection(null, names))) {
        past.writers()
            .forEach(writer ->
                problems.add(
                    "the commands on "
                        + KeyText.of(writer)
                        + " also write this key, through a compaction rule"));
      }
    }
  }

  private boolean isWanted(StreamCursor command, MemorySegment bytes, StreamKeys keys)
      throws IOException {
    if (command.isNamed("exec")) {
      migration = "";
      return false;
    }
    if (command.isNamed("ping")) {
      if (command.isInTransaction() && migration.isEmpty() && command.count() == 2) {
        migration = migrationNote(command.text(1));
      }
      return false;
    }
    hasTimeSeries |=
        command.length(0) > 3 && (command.at(0, 0) | ' ') == 't' && command.at(0, 2) == '.';
    if (command.isNamed("select")) {
      database = command.text(1);
      return false;
    }
    for (byte[] name : names) {
      if (mentions(command, name) && keys.hasKey(bytesOf(command, bytes), name)) {
        return true;
      }
    }
    // These affect every key without naming one.
    return command.isNamed("flushall") || command.isNamed("flushdb") || command.isNamed("swapdb");
  }

  /**
   * Converts a PING argument to a note for the output, such as "# slot migration: in". Slot
   * migrations use PING to label their transactions (see {@link MigrationLabel}). Returns an empty
   * string for any other PING.
   */
  private static String migrationNote(String argument) {
    for (MigrationLabel label : MigrationLabel.values()) {
      if (argument.startsWith(label.argument(false))) {
        return "  # slot migration: " + label.word();
      }
    }
    return "";
  }

  /** Whether any argument equals the key name. This cheap check rules out most commands. */
  private static boolean mentions(StreamCursor command, byte[] name) {
    for (int index = 1; index < command.count(); index++) {
      if (command.is(index, name)) {
        return true;
      }
    }
    return false;
  }

  private static MemorySegment bytesOf(StreamCursor command, MemorySegment bytes) {
    return bytes.asSlice(command.start(), command.end() - command.start());
  }

  private void list(StreamRange range, StreamKeys keys, Work work) throws IOException {
    Branch branch = range.branch();
    before = null;
    after = branch.times().lastUpTo(range.from());
    Iterator<TimeMark> times = branch.times().from(range.from());
    long reached = -1;
    for (Branch.Segment segment : range.segments()) {
      StreamRange part =
          new StreamRange(
              branch, Math.max(range.from(), segment.start()), Math.min(range.to(), segment.end()));
      if (segment.start() != reached) {
        database = null;
        migration = "";
      }
      try (LiveFiles files = new LiveFiles()) {
        if (!files.tryHold(branch, segment)) {
          out.println("# " + LiveFiles.skipped(part.from(), part.to()));
          continue;
        }
        Background verification = branch.begin(() -> branch.verify(segment, part.to()));
        branch.read(
            segment.start(),
            part.to(),
            (start, bytes) -> {
              long end = start + list(part, bytes, times, keys);
              if (end < part.to() && part.to() < range.to()) {
                throw new IOException(
                    segment.fileName() + " has no complete command at offset " + end);
              }
            });
        out.flush();
        verification.await();
        work.advance(part.to() - part.from());
        reached = segment.end();
      } catch (IOException e) {
        problems.add(FileErrors.of(e));
      }
    }
  }

  /** Lists the commands in a part of one segment, and returns how many bytes it has decoded. */
  private long list(
      StreamRange part, MemorySegment bytes, Iterator<TimeMark> times, StreamKeys keys)
      throws IOException {
    CommandText text = new CommandText(full);
    long start = part.start();
    StreamCursor command = new StreamCursor(bytes);
    while (command.next()) {
      if (isWanted(command, bytes, keys) && start + command.start() >= part.from()) {
        if (database == null) {
          int found = part.databaseAtStart(keys.commands(), _ -> {});
          database = found == StreamWrites.UNKNOWN_DATABASE ? "?" : Integer.toString(found);
        }
        out.print(
            String.format(
                Locale.ROOT,
                "%14d  %-19s  db %s  ",
                start + command.start(),
                writtenAt(times, start + command.end()),
                database));
        text.print(command, out);
        out.println(migration);
        commands++;
      }
    }
    return command.end();
  }

  /**
   * Formats the write time of the command that ends at {@code end}. If only an upper bound is
   * known, prefixes it with "by". Calls must be in offset order.
   */
  private String writtenAt(Iterator<TimeMark> times, long end) {
    while ((after == null || after.offset() < end) && times.hasNext()) {
      before = after;
      after = times.next();
    }
    if (after == null || after.offset() < end) {
      return "-";
    }
    boolean known = before != null && after.millis() - before.millis() <= TimeSpan.GAP_MILLIS_MAX;
    return (known ? "" : "by ") + Moment.of(after.millis());
  }
}
