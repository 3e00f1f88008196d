package dev.millrace.tools.restore;

import dev.millrace.engine.offline.KeySelection;
import dev.millrace.tools.aof.KeyText;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The options of {@code restore} that select and rename keys. */
final class KeyChoice {
  private static final String ALL = "all";

  @Option(
      names = "--keys",
      paramLabel = "PATTERN",
      description = "Glob pattern of the keys to restore, as for KEYS. Default: all keys.")
  private @Nullable String pattern;

  @Option(
      names = "--key",
      paramLabel = "NAME",
      description = "An exact key name, with \\xHH for any byte. Can be repeated.")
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

  /** Whether any selection or renaming option was given. */
  boolean isGiven() {
    return !selection().isAll() || database != null || renames();
  }

  boolean renames() {
    return newName != null || !prefix.isEmpty();
  }

  /**
   * Whether the operator selected keys explicitly, even with {@code --keys '*'}, instead of the
   * whole dataset.
   */
  boolean wantsOnlyKeys() {
    return pattern != null || isGiven();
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
    List<byte[]> exact = new ArrayList<>();
    exactNames().forEach(exact::addAll);
    if (pattern == null) {
      return exact.isEmpty() ? KeySelection.all() : new KeySelection(null, exact);
    }
    // Also try the pattern as an exact name, because a name such as cart[7] does not match itself
    // as a glob.
    exact.addAll(KeyText.candidates(pattern));
    return new KeySelection(KeyText.parsePattern(pattern), exact);
  }

  /**
   * Returns the possible byte values of each key that was given by name. A name with an escape has
   * two: one with the escape decoded, and one taken literally.
   */
  private List<List<byte[]>> exactNames() {
    List<List<byte[]>> exact = new ArrayList<>();
    names.forEach(name -> exact.add(KeyText.candidates(name)));
    hexNames.forEach(hex -> exact.add(List.of(HexFormat.of().parseHex(hex))));
    return exact;
  }

  boolean includesDatabase(int number) {
    return database == null || database.equals(ALL) || Integer.parseInt(database) == number;
  }

  byte[] targetName(byte[] name) {
    byte[] prefixBytes = KeyText.parse(prefix);
    byte[] rest = newName == null ? name : KeyText.parse(newName);
    return ByteBuffer.allocate(prefixBytes.length + rest.length).put(prefixBytes).put(rest).array();
  }

  /** Counts the matched keys, and rejects an empty or ambiguous selection. */
  final class Matches {
    private final Set<Integer> databases = new TreeSet<>();
    private final Set<ByteBuffer> unmatched =
        exactNames().stream()
            .flatMap(List::stream)
            .map(ByteBuffer::wrap)
            .collect(Collectors.toCollection(HashSet::new));
    private final List<byte[]> patternAsName =
        pattern == null || pattern.equals("*") ? List.of() : KeyText.candidates(pattern);
    private long count;
    private long namedAsPattern;

    void add(int number, byte[] name) {
      count++;
      databases.add(number);
      unmatched.remove(ByteBuffer.wrap(name));
      if (patternAsName.stream().anyMatch(exact -> Arrays.equals(exact, name))) {
        namedAsPattern++;
      }
    }

    void requireUnambiguous() throws IOException {
      if (count == 0) {
        throw new IOException(
            "no key matched at that point, so nothing was restored; `millrace history` shows when a key existed");
      }
      for (List<byte[]> meanings : exactNames()) {
        requireOne(meanings);
      }
      if (database == null && databases.size() > 1 && !selection().isAll()) {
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

    private void requireOne(List<byte[]> meanings) throws IOException {
      long existing =
          meanings.stream().filter(name -> !unmatched.contains(ByteBuffer.wrap(name))).count();
      String shown = KeyText.of(meanings.getFirst());
      if (existing == 0) {
        throw new IOException(
            "the key '" + shown + "' did not exist at that point, so nothing was restored");
      }
      if (existing > 1) {
        throw new IOException(
            "both '"
                + shown
                + "' and a key whose name spells out its escapes exist; choose one with --key-hex");
      }
    }
  }
}
