package dev.millrace.tools.bucket;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.format.TimeSpan;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A backup file, stored in a bucket as one or more {@link Part}s. It is a base snapshot, a segment,
 * or a tail (a piece of a segment that is still growing). Several {@link StoredBranch}es can share
 * a file.
 *
 * @param stem the common prefix of the file's object names
 * @param start the replication offset of the snapshot, or of the first stream byte
 * @param end the replication offset at which this branch stops reading the file; equals {@code
 *     start} for a snapshot
 * @param bytes the uncompressed length
 * @param times the period that the file covers, or the time at which the snapshot was taken. The
 *     individual timestamps are stored in the first part
 */
public record StoredFile(String stem, long start, long end, long bytes, @Nullable TimeSpan times) {
  private static final String MARK = "(\\d{1,18})([mr])(-?\\d{1,18})";
  private static final Pattern TIMES = Pattern.compile(MARK + "_" + MARK + "_(dense|sparse)");
  private static final Pattern OBJECT =
      Pattern.compile("((\\d{1,18})-[0-9a-f]{16}/(?:base|stream|tail)-[\\w-]+)\\.\\d+\\.zst");
  private static final Pattern TAIL =
      Pattern.compile(".*/tail-\\d+-(\\d{1,9})-(\\d{1,18})-(\\d{1,18})-([\\w-]+)");

  /** The fields encoded in a data object's name. */
  record ObjectName(String stem, long generation) {
    /**
     * Parses the name of an object that holds snapshot or stream data. Returns empty for any other
     * name, which keeps the backup from deleting unrelated objects.
     */
    static Optional<ObjectName> parse(String name) {
      Matcher parts = OBJECT.matcher(name);
      return parts.matches()
          ? Optional.of(new ObjectName(parts.group(1), Long.parseLong(parts.group(2))))
          : Optional.empty();
    }
  }

  static StoredFile stream(String stem, long start, long end, @Nullable TimeSpan times) {
    return new StoredFile(stem, start, end, end - start, times);
  }

  /**
   * Describes an incremental upload (a tail object). The name encodes all metadata, so readers need
   * only a bucket listing.
   */
  static StoredFile tail(String prefix, int index, long start, long end, @Nullable TimeSpan times) {
    return stream(prefix + index + "-" + start + "-" + end + "-" + text(times), start, end, times);
  }

  static StoredFile parseTail(String stem) {
    Matcher tail = TAIL.matcher(stem);
    if (!tail.matches()) {
      throw new IllegalArgumentException("invalid name " + stem);
    }
    return stream(
        stem,
        Long.parseLong(tail.group(2)),
        Long.parseLong(tail.group(3)),
        parseTimes(tail.group(4)));
  }

  /**
   * If this file is an incremental upload, returns its sequence number within its segment.
   * Otherwise returns 0.
   */
  public int tailIndex() {
    Matcher tail = TAIL.matcher(stem);
    return tail.matches() ? Integer.parseInt(tail.group(1)) : 0;
  }

  /** The name prefix that matches exactly this file's objects. */
  String prefix() {
    return stem + ".";
  }

  /**
   * Returns the file's parts. Even an empty file has one part, because the first part also stores
   * the file's timestamps.
   */
  List<Part> parts() {
    List<Part> parts = new ArrayList<>();
    for (long at = 0; at == 0 || at < bytes; at += Part.BYTES_MAX) {
      parts.add(Part.of(stem, at, Math.min(Part.BYTES_MAX, bytes - at)));
    }
    return parts;
  }

  /** Returns the name of this file's first object that is missing from the listing. */
  Optional<String> missingIn(Map<String, Long> objects) {
    return parts().stream().map(Part::name).filter(name -> !objects.containsKey(name)).findFirst();
  }

  /** Formats this file's line in the catalog. */
  String line() {
    return stem + " " + start + " " + end + " " + bytes + " " + text(times);
  }

  static StoredFile parse(String line) {
    String[] fields = line.split(" ", -1);
    return new StoredFile(
        fields[0],
        Long.parseLong(fields[1]),
        Long.parseLong(fields[2]),
        Long.parseLong(fields[3]),
        parseTimes(fields[4]));
  }

  private static String text(@Nullable TimeSpan times) {
    return times == null
        ? "none"
        : text(times.first()) + "_" + text(times.last()) + (times.dense() ? "_dense" : "_sparse");
  }

  private static String text(TimeMark mark) {
    return mark.offset() + (mark.origin() == TimeMark.Origin.MASTER ? "m" : "r") + mark.millis();
  }

  private static @Nullable TimeSpan parseTimes(String text) {
    Matcher times = TIMES.matcher(text);
    return times.matches()
        ? new TimeSpan(markAt(times, 1), markAt(times, 4), times.group(7).equals("dense"))
        : null;
  }

  private static TimeMark markAt(Matcher times, int group) {
    return new TimeMark(
        Long.parseLong(times.group(group)),
        Long.parseLong(times.group(group + 2)),
        times.group(group + 1).equals("m") ? TimeMark.Origin.MASTER : TimeMark.Origin.RECEIPT);
  }
}
