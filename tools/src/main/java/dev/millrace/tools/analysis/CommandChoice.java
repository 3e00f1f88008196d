package dev.millrace.tools.analysis;

import dev.millrace.engine.offline.KeySelection;
import dev.millrace.engine.offline.StreamKeys;
import dev.millrace.engine.protocol.Request;
import dev.millrace.tools.aof.KeyText;
import dev.millrace.tools.aof.LocationOptions;
import dev.millrace.tools.aof.StreamCursor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.ObjIntConsumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options that select commands. What {@code history} lists, {@code undo} takes back. */
public final class CommandChoice {
  private static final Pattern WILDCARD = Pattern.compile("[*?\\[]");

  @Parameters(
      index = "0",
      paramLabel = "DIR",
      description =
          "A backup, a server's data directory, or its AOF directory (appendonlydir)."
              + LocationOptions.OR_BUCKET)
  private String where = "";

  @Parameters(
      index = "1",
      paramLabel = "KEY",
      description =
          "A key name, with \\xHH for any byte. If it has *, ? or [, it is also a glob pattern, as for KEYS.")
  private String key = "";

  @Mixin private final Period period = new Period();

  @Option(
      names = "--command",
      paramLabel = "NAME",
      split = ",",
      description = "Only these commands, by the names that `history` shows. Default: all.")
  private List<String> commands = new ArrayList<>();

  @Option(
      names = "--db",
      paramLabel = "N",
      description = "Only commands in this database. Default: all.")
  private @Nullable Integer database;

  @Option(names = "--exact", description = "KEY is only a name, and not a pattern.")
  private boolean exact;

  @Option(names = "--hex", description = "KEY is in hexadecimal, for a binary name.")
  private boolean hex;

  /** The directory or bucket to read. */
  public String where() {
    return where;
  }

  public Period period() {
    return period;
  }

  boolean isPattern() {
    return !exact && !hex && WILDCARD.matcher(key).find();
  }

  private List<byte[]> names() {
    return hex ? List.of(HexFormat.of().parseHex(key)) : KeyText.candidates(key);
  }

  /** The keys that KEY stands for. */
  public KeySelection keys() {
    return new KeySelection(isPattern() ? KeyText.parsePattern(key) : null, names());
  }

  /** Whether {@code --db} admits a database. It admits an unknown one, which is negative. */
  public boolean includesDatabase(int number) {
    return database == null || number < 0 || database == number;
  }

  /** Whether {@code --db} admits a command that was sent in this database. */
  public boolean includesDatabase(String command, int number) {
    return includesDatabase(number) || command.equals("flushall") || command.equals("swapdb");
  }

  /** Matches commands by their names and keys, and remembers what it has seen. */
  public final class Matcher implements AutoCloseable {
    private final List<byte[]> names = names();
    private final boolean isPattern = isPattern();
    private final byte[] prefix = literalPrefix();
    private final KeySelection.Filter filter = keys().new Filter();
    private final ObjIntConsumer<Request> onKey = this::matchKey;
    private final Set<String> wanted = new LinkedHashSet<>();
    private final Set<String> seen = new LinkedHashSet<>();

    /** The meanings of KEY that have matched: one bit for each name, and one for the pattern. */
    private final BitSet meanings = new BitSet();

    private boolean hasKey;

    public Matcher() {
      commands.forEach(name -> wanted.add(name.strip().toLowerCase(Locale.ROOT)));
    }

    private byte[] literalPrefix() {
      byte[] pattern = KeyText.parsePattern(key);
      int length = 0;
      while (length < pattern.length && "*?[\\".indexOf(pattern[length]) < 0) {
        length++;
      }
      return Arrays.copyOf(pattern, length);
    }

    /** Matches the keys that KEY stands for. */
    public KeySelection.Filter filter() {
      return filter;
    }

    /** A cheap check, which rules out most of the commands that {@link #matches} would. */
    boolean mayMatch(StreamCursor command) {
      for (int index = 1; index < command.count(); index++) {
        if (isPattern && command.startsWith(index, prefix)) {
          return true;
        }
        for (int i = 0; i < names.size(); i++) {
          if (command.is(index, names.get(i))) {
            return true;
          }
        }
      }
      return command.isNamed("flushall") || command.isNamed("flushdb") || command.isNamed("swapdb");
    }

    /** Whether a command of the period and the database is selected. */
    public boolean matches(Request request) {
      String name = StreamKeys.nameOf(request);
      if (!wanted.isEmpty() && !wanted.contains(name)) {
        return false;
      }
      hasKey = StreamKeys.changesWholeDatabases(name);
      StreamKeys.forEachPossibleKey(request, onKey);
      if (hasKey) {
        seen.add(name);
      }
      return hasKey;
    }

    private void matchKey(Request request, int argument) {
      if (filter.matches(request.address(argument), request.length(argument))) {
        hasKey = true;
        byte[] name = request.bytes(argument);
        int meaning = 0;
        while (meaning < names.size() && !Arrays.equals(names.get(meaning), name)) {
          meaning++;
        }
        meanings.set(meaning);
      }
    }

    /** Whether the pattern has matched a key of another name. */
    boolean hasMatchedAsPattern() {
      return meanings.get(names.size());
    }

    /** Explains how KEY has matched in more than one way; null if it has not. */
    public @Nullable String ambiguity() {
      if (meanings.cardinality() < 2 || key.equals("*")) {
        return null;
      }
      return hasMatchedAsPattern()
          ? "KEY is the name of a key, and matches others as a pattern. Add --exact for that key alone, or write the pattern in another way, such as [a]b* for ab*"
          : "KEY matches a key by its escapes, and another whose name spells them out. Choose one with --hex";
    }

    /** Names the commands of {@code --command} that have not matched; null if all have. */
    public @Nullable String unseenCommands() {
      List<String> unseen = wanted.stream().filter(name -> !seen.contains(name)).toList();
      return unseen.isEmpty()
          ? null
          : "no %s matched. Commands are stored as they were replicated, such as EXPIRE as PEXPIREAT, and a script as its writes"
              .formatted(String.join(" or ", unseen).toUpperCase(Locale.ROOT));
    }

    @Override
    public void close() {
      filter.close();
    }
  }
}
