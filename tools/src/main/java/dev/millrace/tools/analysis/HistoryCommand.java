package dev.millrace.tools.analysis;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.command.MigrationLabel;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.engine.offline.StreamKeys;
import dev.millrace.engine.offline.StreamWrites;
import dev.millrace.tools.aof.Background;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.CommandText;
import dev.millrace.tools.aof.CommandTimes;
import dev.millrace.tools.aof.KeyText;
import dev.millrace.tools.aof.LiveFiles;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.LocationOptions;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.aof.StreamCursor;
import dev.millrace.tools.aof.StreamRange;
import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace history}: lists the changes to keys, as far back as the AOF reaches. */
@Command(
    name = "history",
    description = {
      "List the commands in an AOF that changed a key or keys, each with its replication offset, the"
          + " time at which it was written, and its database. Commands appear as they were"
          + " replicated: an expiry as DEL, a script as the commands it ran.",
      "Pass an offset to `millrace restore --to` to get the key as it was before that command, or the same selection to `millrace undo` to take the commands back."
    },
    mixinStandardHelpOptions = true)
public final class HistoryCommand implements Callable<Integer> {
  private static final Pattern NUMBER = Pattern.compile("\\d{1,9}");

  private final PrintWriter out;

  @Mixin private final LocationOptions locations = new LocationOptions();

  @Mixin private final CommandChoice choice = new CommandChoice();

  @Option(names = "--full", description = "Print values in full, without truncation.")
  private boolean full;

  /** The listed commands of one name. */
  private record Tally(long count, String firstTime, String lastTime) {
    Tally plus(Tally later) {
      return new Tally(count + later.count, firstTime, later.lastTime);
    }
  }

  private final Map<String, Tally> tallies = new LinkedHashMap<>();

  /** The name of the current command, if it has matched. */
  private @Nullable String matched;

  /** The currently selected database; null if no SELECT has been read yet. */
  private @Nullable Integer database;

  private String migration = "";
  private boolean hasTimeSeries;
  private final Set<String> problems = new LinkedHashSet<>();

  /** Creates the command, which prints to {@code out}. */
  public HistoryCommand(PrintWriter out) {
    this.out = out;
  }

  @Override
  public Integer call() throws IOException {
    boolean isEmpty = true;
    try (Location location = locations.open(choice.where());
        StreamKeys keys = new StreamKeys();
        CommandChoice.Matcher matcher = choice.new Matcher()) {
      Set<String> notes = new LinkedHashSet<>();
      List<StreamRange> ranges =
          LiveFiles.retrying(() ->
              choice
                  .period()
                  .rangesIn(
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
        tallies.clear();
        try (Work work = Work.begin("searching the AOF", range.to() - range.from())) {
          list(range, keys, matcher, work);
        }
        isEmpty &= tallies.isEmpty();
        if (matcher.hasMatchedAsPattern()) {
          printTallies();
        }
        if (hasTimeSeries && branch.isRestorable() && !choice.keys().isAll()) {
          reportWriters(range);
        }
      }
      Stream.of(choice.isPattern() ? matcher.ambiguity() : null, matcher.unseenCommands())
          .filter(Objects::nonNull)
          .forEach(note -> out.println("# " + note));
    }
    // What is intact has been listed, because it helps to choose an offset before the damage.
    if (!problems.isEmpty()) {
      throw new IOException("the list may lack commands: " + String.join("; ", problems));
    }
    if (isEmpty) {
      out.println(
          "# no command in "
              + (choice.period().isGiven() ? "this period" : "the AOF")
              + (choice.isPattern()
                  ? " changed a key of this name or pattern"
                  : " changed this key"));
    }
    return CommandLine.ExitCode.OK;
  }

  private void printTallies() {
    tallies.forEach((name, tally) ->
        out.printf(
            Locale.ROOT,
            "# %d %s, first %s, last %s%n",
            tally.count,
            KeyText.of(name.toUpperCase(Locale.ROOT).getBytes(StandardCharsets.ISO_8859_1)),
            tally.firstTime,
            tally.lastTime));
  }

  /** A compaction rule writes its destination without any command that names it. */
  private void reportWriters(StreamRange range) throws IOException {
    for (long offset : List.of(range.from(), range.to())) {
      RestorePoint point =
          RestorePoint.verified(range.branch(), range.branch().restorableFrom(offset), null);
      try (PastKeys past = point.load(choice.keys())) {
        past.writers().stream()
            .filter(writer -> !past.selects(writer))
            .forEach(writer ->
                problems.add(
                    "the commands on "
                        + KeyText.of(writer)
                        + " also write this key, through a compaction rule"));
      }
    }
  }

  private boolean isCandidate(StreamCursor command, CommandChoice.Matcher matcher) {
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
      String number = command.text(1);
      database =
          NUMBER.matcher(number).matches()
              ? Integer.parseInt(number)
              : StreamWrites.UNKNOWN_DATABASE;
      return false;
    }
    return matcher.mayMatch(command);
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

  private static MemorySegment bytesOf(StreamCursor command, MemorySegment bytes) {
    return bytes.asSlice(command.start(), command.end() - command.start());
  }

  private void list(StreamRange range, StreamKeys keys, CommandChoice.Matcher matcher, Work work)
      throws IOException {
    Branch branch = range.branch();
    CommandTimes times = new CommandTimes(branch, range.from());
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
              long end = start + list(part, bytes, times, keys, matcher);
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
      StreamRange part,
      MemorySegment bytes,
      CommandTimes times,
      StreamKeys keys,
      CommandChoice.Matcher matcher)
      throws IOException {
    CommandText text = new CommandText(full);
    long start = part.start();
    StreamCursor command = new StreamCursor(bytes);
    while (command.next()) {
      if (!isCandidate(command, matcher) || start + command.start() < part.from()) {
        continue;
      }
      keys.decode(
          0,
          bytesOf(command, bytes),
          (_, request) -> matched = matcher.matches(request) ? StreamKeys.nameOf(request) : null);
      String name = matched;
      if (name == null) {
        continue;
      }
      if (database == null) {
        database = part.databaseAtStart(keys.commands(), _ -> {});
      }
      if (choice.includesDatabase(name, database)) {
        String time = times.describe(start + command.end());
        out.print(
            String.format(
                Locale.ROOT,
                "%14d  %-19s  db %s  ",
                start + command.start(),
                time,
                database == StreamWrites.UNKNOWN_DATABASE ? "?" : database.toString()));
        text.print(command, out);
        out.println(migration);
        tallies.merge(name, new Tally(1, time, time), Tally::plus);
      }
    }
    return command.end();
  }
}
