package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.Memory;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether data of unsupported types may be skipped, and counts the skipped data. The counts
 * are saved in RDB files. To bound memory (law L7), only a few example key names are kept.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
public final class SkippedData {
  /** The directive that allows skipping. */
  public static final String DIRECTIVE = "skip-unsupported-types";

  /**
   * Text appended to an error about an unsupported type. It tells the operator that {@link
   * #DIRECTIVE} would skip the data.
   */
  public static final String HINT = "a server skips it with " + DIRECTIVE + " yes";

  private static final Logger LOG = LoggerFactory.getLogger(SkippedData.class);
  private static final String AUX_PREFIX = "millrace-skipped-";
  private static final String AUX_STANDING = AUX_PREFIX + "standing";
  private static final int TYPES_MAX = 64;
  private static final int EXAMPLES_MAX = 3;
  private static final int EXAMPLE_BYTES_MAX = 64;

  /** The category of a skipped item. */
  public enum Kind {
    /** Keys that were skipped while loading an RDB or running RESTORE. */
    KEYS,
    COMMANDS,
    /** A module's auxiliary data, such as the definition of a search index. */
    MODULE_DATA,
    /** The BLESS marks of keys that were kept. */
    MARKS,
    /**
     * Write commands that succeeded originally, but failed when this server replayed them from a
     * master or an AOF. The cause is a difference between the datasets. Counted per command name.
     */
    FAILED_WRITES;

    /** The name used in INFO and the server log. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Whether another server may still have the skipped data. The names are stored. */
  private enum Standing {
    /** Releases up to 0.9.0 stored only the counts. */
    UNKNOWN,
    /** The data was skipped here, or by a replica whose dataset this one has copied. */
    LACKING,
    /** The dataset has been a master's since, so it is all that its replicas can have. */
    ACCEPTED
  }

  private record Category(Kind kind, String type) {}

  private static final class Tally {
    final List<String> examples = new ArrayList<>();
    long count;
    long logged;
  }

  private Map<Category, Tally> tallies = new LinkedHashMap<>();
  private Standing standing = Standing.UNKNOWN;
  private boolean allowed;
  private boolean predatesLaterTypes;

  /** Sets whether unsupported types may be skipped. Call before loading any data. */
  public void allow(boolean value) {
    allowed = value;
  }

  public boolean isAllowed() {
    return allowed;
  }

  /**
   * Whether an earlier release stored the base, and no {@link LaterType} has been admitted since.
   */
  public boolean predatesLaterTypes() {
    return predatesLaterTypes;
  }

  public void predatesLaterTypes(boolean value) {
    predatesLaterTypes = value;
  }

  /**
   * Whether the {@link LaterType}s in the base and the stream count as unsupported, because an
   * earlier release may have skipped some. Applying the rest would create partial values.
   */
  public boolean withholdsLaterTypes() {
    return predatesLaterTypes
        && (allowed || tallies.keySet().stream().anyMatch(each -> LaterType.isNamed(each.type())));
  }

  /** Counts one skipped item. {@code keyLength} is 0 if the item has no key. */
  public void count(Kind kind, String type, long keyAddress, int keyLength) {
    Tally tally = tally(kind, type.replace(' ', '-'));
    tally.count++;
    if (kind != Kind.FAILED_WRITES) {
      standing = Standing.LACKING;
    }
    if (keyLength > 0 && tally.examples.size() < EXAMPLES_MAX) {
      String key = printable(keyAddress, keyLength);
      if (!tally.examples.contains(key)) {
        tally.examples.add(key);
      }
    }
  }

  private Tally tally(Kind kind, String type) {
    Category category = new Category(kind, type);
    if (tallies.size() >= TYPES_MAX && !tallies.containsKey(category)) {
      category = new Category(kind, "other");
    }
    return tallies.computeIfAbsent(category, _ -> new Tally());
  }

  /** Whether anything was skipped because of its type. A write that failed does not count. */
  public boolean hasUnsupportedTypes() {
    return tallies.keySet().stream().anyMatch(each -> each.kind() != Kind.FAILED_WRITES);
  }

  /** Whether a replica with this dataset lacks data that the top master has. */
  public boolean lacksMastersData() {
    return (standing == Standing.LACKING || (standing == Standing.UNKNOWN && allowed))
        && hasUnsupportedTypes();
  }

  /** Records that this is a master's dataset. The counts stay, for the operator. */
  public void accept() {
    standing = Standing.ACCEPTED;
  }

  /** Whether nothing was skipped. */
  public boolean isEmpty() {
    return tallies.isEmpty();
  }

  /** Whether any key of this type was skipped. */
  public boolean lacksKeysOf(String type) {
    return tallies.containsKey(new Category(Kind.KEYS, type));
  }

  /**
   * Returns the counts as RDB aux fields. Each value has the form "kind type count", followed by a
   * few example keys.
   */
  public Map<String, String> auxFields() {
    Map<String, String> fields = new LinkedHashMap<>();
    tallies.forEach((category, tally) ->
        fields.put(
            AUX_PREFIX + fields.size(),
            String.join(
                    " ",
                    category.kind().label(),
                    category.type(),
                    Long.toString(tally.count),
                    String.join(" ", tally.examples))
                .strip()));
    if (hasUnsupportedTypes() && standing != Standing.UNKNOWN) {
      fields.put(AUX_STANDING, standing.name());
    }
    if (!predatesLaterTypes) {
      fields.put(LaterType.MARK, "1");
    }
    return fields;
  }

  /** Restores a field written by {@link #auxFields}, and ignores any other field. */
  public void restore(String name, String value) {
    if (name.equals(AUX_STANDING)) {
      standing = value.equals(Standing.ACCEPTED.name()) ? Standing.ACCEPTED : Standing.LACKING;
      return;
    }
    if (!name.startsWith(AUX_PREFIX)
        || !value.matches("\\w+ [!-~]{1,80} \\d{1,18}( [!-~]{1,80}){0,3}")) {
      return;
    }
    List<String> words = List.of(value.split(" ", -1));
    for (Kind kind : Kind.values()) {
      if (kind.label().equals(words.getFirst())) {
        Tally tally = tally(kind, words.get(1));
        // Take the maximum instead of adding. DEBUG RELOAD loads an RDB whose counts are already in
        // memory, so adding would double them.
        tally.count = Math.max(tally.count, Long.parseLong(words.get(2)));
        if (tally.examples.isEmpty()) {
          tally.examples.addAll(words.subList(3, words.size()));
        }
      }
    }
  }

  /** Formats a key for INFO, replacing the bytes that would break INFO's line format. */
  private static String printable(long address, int length) {
    StringBuilder text = new StringBuilder();
    for (byte octet : Memory.bytes(address, Math.min(length, EXAMPLE_BYTES_MAX))) {
      boolean plain = octet > ' ' && octet < 0x7f && octet != ',' && octet != '=';
      text.append(plain ? (char) octet : '.');
    }
    return length > EXAMPLE_BYTES_MAX ? text + "..." : text.toString();
  }

  /** How many items of this kind were skipped. */
  public long total(Kind kind) {
    return tallies.entrySet().stream()
        .filter(each -> each.getKey().kind() == kind)
        .mapToLong(each -> each.getValue().count)
        .sum();
  }

  /** Returns one summary line for each combination of {@link Kind} and type name. */
  public List<String> lines() {
    return tallies.entrySet().stream().map(each -> line(each.getKey(), each.getValue())).toList();
  }

  private static String line(Category category, Tally tally) {
    return "kind=%s,type=%s,count=%d,examples=%s"
        .formatted(
            category.kind().label(),
            category.type(),
            tally.count,
            UserData.forLog(String.join(" ", tally.examples)));
  }

  /** Logs every count that has grown since it was last logged. Call after loading a dataset. */
  public void logTotals() {
    logGrownBy(1);
  }

  /**
   * Warns about skipped data while a replication stream is being applied. Each category is logged
   * when it first appears, and again whenever its count has grown tenfold.
   */
  public void logGrowth() {
    if (!tallies.isEmpty()) {
      logGrownBy(10);
    }
  }

  private void logGrownBy(int factor) {
    tallies.forEach((category, tally) -> {
      // Leave out FAILED_WRITES. A write that fails unexpectedly is already logged separately, with
      // its error message.
      if (category.kind() != Kind.FAILED_WRITES
          && tally.count > tally.logged
          && tally.count >= tally.logged * factor) {
        tally.logged = tally.count;
        LOG.warn(
            "Skipped because of {}: {}",
            allowed ? DIRECTIVE : "an earlier load",
            line(category, tally));
      }
    });
  }

  /** Swaps the counts when two keyspaces swap their data. */
  void exchange(SkippedData other) {
    Map<Category, Tally> ours = tallies;
    tallies = other.tallies;
    other.tallies = ours;
    Standing stood = standing;
    standing = other.standing;
    other.standing = stood;
    boolean predated = predatesLaterTypes;
    predatesLaterTypes = other.predatesLaterTypes;
    other.predatesLaterTypes = predated;
  }
}
