package dev.millrace.tools.aof;

import dev.millrace.aof.BaseInfo;
import dev.millrace.aof.LogInspector;
import dev.millrace.aof.OffsetTime;
import dev.millrace.engine.offline.StreamKeys;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace history}: what happened to a key, as far as the log goes back. */
@Command(
    name = "history",
    description = {
      "List the commands in an AOF that changed a key, each with its replication offset, the"
          + " time by which it was written, and its database. Commands appear as they were"
          + " replicated: an expiry as DEL, a script as the commands it ran.",
      "Pass an offset to `millrace restore --to` to get the key as it was before that command."
    },
    mixinStandardHelpOptions = true)
public final class HistoryCommand implements Callable<Integer> {
  /** These name no key, and change all. */
  private static final Set<String> ON_ALL = Set.of("flushall", "flushdb", "swapdb");

  private final PrintWriter out;

  @Parameters(
      index = "0",
      paramLabel = "DIR",
      description = "The server's data directory or its AOF directory (appendonlydir).")
  private Path directory = Path.of("");

  @Parameters(index = "1", paramLabel = "KEY", description = "The exact key name.")
  private String key = "";

  @Option(names = "--full", description = "Print values in full, without truncation.")
  private boolean full;

  private byte[] name = {};
  private OffsetTime known = new OffsetTime(0, 0);

  /** Selected in the stream; not known where that does not begin with its first byte. */
  private String database = "?";

  private long commands;

  /** Prints there. */
  public HistoryCommand(PrintWriter out) {
    this.out = out;
  }

  @Override
  public Integer call() throws IOException {
    name = key.getBytes(StandardCharsets.UTF_8);
    LogDirectory log = LogDirectory.find(directory);
    LogInspector inspector = log.inspector(log.notes());
    CommandText text = new CommandText(full);
    List<BaseInfo> bases = inspector.bases();
    if (!bases.isEmpty()) {
      out.println("# the oldest base to restore from is at offset " + bases.getFirst().offset());
    }
    Iterator<OffsetTime> times = inspector.times().iterator();
    try (StreamKeys keys = new StreamKeys()) {
      inspector.dump((start, bytes) -> {
        database = start == 0 ? "0" : database;
        StreamCursor command = new StreamCursor(bytes);
        while (command.next()) {
          if (isWanted(command, bytes, keys)) {
            out.printf(
                Locale.ROOT,
                "%14d  %-19s  db %s  %s%n",
                start + command.start(),
                writtenBy(times, start + command.end()),
                database,
                text.of(command));
            commands++;
          }
        }
      });
    }
    if (commands == 0) {
      out.println("# no command in the AOF changed this key");
    }
    return CommandLine.ExitCode.OK;
  }

  private boolean isWanted(StreamCursor command, MemorySegment bytes, StreamKeys keys)
      throws IOException {
    String first = command.length(0) > 8 ? "" : word(command, 0).toLowerCase(Locale.ROOT);
    if (first.equals("select")) {
      database = word(command, 1);
      return false;
    }
    return ON_ALL.contains(first) || names(command) && keys.isOn(of(command, bytes), name);
  }

  /** Whether any word is the key's name: nearly all commands are done with by that. */
  private boolean names(StreamCursor command) {
    for (int word = 1; word < command.count(); word++) {
      if (command.length(word) == name.length && isName(command, word)) {
        return true;
      }
    }
    return false;
  }

  private boolean isName(StreamCursor command, int word) {
    for (int i = 0; i < name.length; i++) {
      if (command.at(word, i) != name[i]) {
        return false;
      }
    }
    return true;
  }

  private static String word(StreamCursor command, int word) {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < command.length(word); i++) {
      text.append((char) command.at(word, i));
    }
    return text.toString();
  }

  private static byte[] of(StreamCursor command, MemorySegment bytes) {
    return bytes
        .asSlice(command.start(), command.end() - command.start())
        .toArray(ValueLayout.JAVA_BYTE);
  }

  /** Commands come in order, and so do times. */
  private String writtenBy(Iterator<OffsetTime> times, long end) {
    while (known.offset() < end && times.hasNext()) {
      known = times.next();
    }
    return known.offset() < end ? "-" : Moment.of(known.millis());
  }
}
