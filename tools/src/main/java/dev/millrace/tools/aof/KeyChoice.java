package dev.millrace.tools.aof;

import dev.millrace.engine.offline.KeySelection;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The options of {@code restore} that say which keys, and under which names. */
final class KeyChoice {
  private static final String ALL = "all";

  @Option(
      names = "--keys",
      paramLabel = "PATTERN",
      description = "Glob pattern of the keys to restore, as for KEYS. Default: all keys.")
  private @Nullable String pattern;

  @Option(names = "--key", paramLabel = "NAME", description = "An exact key name. Can be repeated.")
  private List<String> names = new ArrayList<>();

  @Option(
      names = "--key-hex",
      paramLabel = "HEX",
      description = "An exact key name in hexadecimal, for binary names. Can be repeated.")
  private List<String> hexNames = new ArrayList<>();

  @Option(
      names = "--db",
      paramLabel = "N|all",
      description = "The database. Required if the chosen keys exist in more than one.")
  private @Nullable String database;

  @Option(
      names = "--as",
      paramLabel = "NAME",
      description = "Restore a single key under this name.")
  private @Nullable String newName;

  @Option(
      names = "--prefix",
      paramLabel = "TEXT",
      description = "Put this in front of the name of each restored key.")
  private String prefix = "";

  /** Whether anything but all keys under their own names was asked for. */
  boolean isGiven() {
    return !selection().isEverything() || database != null || newName != null || !prefix.isEmpty();
  }

  void validate(CommandLine line) {
    if (database != null && !database.matches(ALL + "|\\d{1,6}")) {
      throw new ParameterException(line, "--db must be a database number or all, not " + database);
    }
    if (!hexNames.stream().allMatch(hex -> hex.matches("(\\p{XDigit}{2})*"))) {
      throw new ParameterException(line, "--key-hex must be pairs of hexadecimal digits");
    }
  }

  KeySelection selection() {
    List<byte[]> exact = exactNames();
    if (pattern == null) {
      return new KeySelection(exact.isEmpty() ? utf8("*") : null, exact);
    }
    // A name such as cart[7] does not match itself as a pattern.
    exact.add(utf8(pattern));
    return new KeySelection(utf8(pattern), exact);
  }

  private List<byte[]> exactNames() {
    List<byte[]> exact = new ArrayList<>();
    names.forEach(name -> exact.add(utf8(name)));
    hexNames.forEach(hex -> exact.add(HexFormat.of().parseHex(hex)));
    return exact;
  }

  boolean includesDatabase(int number) {
    return database == null || database.equals(ALL) || Integer.parseInt(database) == number;
  }

  byte[] targetName(byte[] name) {
    byte[] front = utf8(prefix);
    byte[] rest = newName == null ? name : utf8(newName);
    return ByteBuffer.allocate(front.length + rest.length).put(front).put(rest).array();
  }

  /** Counts what was found, and refuses it if it is probably not what was meant. */
  final class Matches {
    private final Set<Integer> databases = new TreeSet<>();
    private final List<byte[]> unmatched = exactNames();
    private long count;
    private long namedAsPattern;

    void add(int number, byte[] name) {
      count++;
      databases.add(number);
      unmatched.removeIf(exact -> Arrays.equals(exact, name));
      if (pattern != null && !pattern.equals("*") && Arrays.equals(name, utf8(pattern))) {
        namedAsPattern++;
      }
    }

    void requireUnambiguous() throws IOException {
      if (count == 0) {
        throw new IOException(
            "no key matched at that point, so nothing was restored; `millrace history` shows when a key existed");
      }
      if (!unmatched.isEmpty()) {
        throw new IOException(
            "the key '"
                + new String(unmatched.getFirst(), StandardCharsets.UTF_8)
                + "' did not exist at that point, so nothing was restored");
      }
      if (database == null && databases.size() > 1 && !selection().isEverything()) {
        throw new IOException(
            "the keys exist in databases " + databases + "; add --db N, or --db all");
      }
      if (namedAsPattern > 0 && namedAsPattern < count) {
        throw new IOException(
            "'"
                + pattern
                + "' is the name of a key, and matches others as a pattern; use --key for the exact name");
      }
      if (newName != null && count > 1) {
        throw new IOException(
            "--as requires a single key, but " + count + " matched; use --prefix");
      }
    }
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
