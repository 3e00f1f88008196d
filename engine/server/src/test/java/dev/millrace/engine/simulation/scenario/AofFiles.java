package dev.millrace.engine.simulation.scenario;

import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.GapName;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.engine.simulation.disk.SimulatedDisk;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The AOF files of a simulated server. The list comes directly from the disk, so checks need not
 * trust what the server reports.
 */
record AofFiles(SortedMap<String, SimulatedDisk.Length> files) {
  private static final Pattern NAME = Pattern.compile("(base|stream)-(\\d+)\\..*");

  static AofFiles of(Member member) {
    return new AofFiles(member.disk.list(Member.AOF_DIRECTORY));
  }

  private NavigableMap<Long, SimulatedDisk.Length> byOffset(String kind) {
    NavigableMap<Long, SimulatedDisk.Length> found = new TreeMap<>();
    files.forEach((name, length) -> {
      Matcher parts = NAME.matcher(name);
      if (parts.matches() && parts.group(1).equals(kind)) {
        found.put(Long.parseLong(parts.group(2)), length);
      }
    });
    return found;
  }

  NavigableSet<Long> segmentStarts() {
    return byOffset("stream").navigableKeySet();
  }

  /** The start of the segment whose only file this is. Compression briefly leaves two. */
  Optional<Long> segmentThatEndsWith(String name) {
    Matcher parts = NAME.matcher(name);
    if (!parts.matches() || !parts.group(1).equals("stream")) {
      return Optional.empty();
    }
    String stem = name.substring(0, parts.end(2));
    return files.keySet().stream().filter(other -> other.startsWith(stem)).count() == 1
        ? Optional.of(Long.parseLong(parts.group(2)))
        : Optional.empty();
  }

  long oldBaseBytes() {
    return byOffset("base").headMap(newestBase()).values().stream()
        .mapToLong(SimulatedDisk.Length::bytes)
        .sum();
  }

  boolean hasManifest() {
    return files.containsKey(StockLoader.MANIFEST);
  }

  boolean isBeingReplaced() {
    return files.keySet().stream()
        .anyMatch(name -> name.startsWith("restart-") || name.startsWith("rollback-"));
  }

  /** Whether this is the name of a base that begins after a gap at the end of the segments. */
  boolean isOpeningGapTo(String name) {
    long end = writtenOffset();
    return files.containsKey(new GapName(end).fileName())
        && BaseName.parse(name).filter(base -> base.offset() > end).isPresent();
  }

  /** The contents of the uncompressed segments, by offset. */
  NavigableMap<Long, byte[]> plainSegments(Member member) {
    NavigableMap<Long, byte[]> found = new TreeMap<>();
    for (String name : files.keySet()) {
      SegmentName.parse(name)
          .ifPresent(segment ->
              found.put(segment.startOffset(), member.disk.read(Member.AOF_DIRECTORY, name)));
    }
    return found;
  }

  long writtenOffset() {
    Map.Entry<Long, SimulatedDisk.Length> last = byOffset("stream").lastEntry();
    return last == null ? 0 : last.getKey() + last.getValue().bytes();
  }

  /** Returns the replication offset of the first byte that is not fsynced. */
  long syncedOffset() {
    return byOffset("stream").tailMap(newestBase()).entrySet().stream()
        .filter(segment -> segment.getValue().syncedBytes() < segment.getValue().bytes())
        .mapToLong(segment -> segment.getKey() + segment.getValue().syncedBytes())
        .findFirst()
        .orElse(writtenOffset());
  }

  long newestBase() {
    return newestBaseUpTo(Long.MAX_VALUE);
  }

  long newestBaseUpTo(long offset) {
    Long base = byOffset("base").floorKey(offset);
    return base == null ? 0 : base;
  }

  /**
   * Returns the contents of the AOF manifest and of every file that the manifest lists, by file
   * name.
   */
  Map<String, byte[]> contentsForRestart(Member member) {
    Map<String, byte[]> contents = new HashMap<>();
    String manifest =
        new String(
            member.disk.read(Member.AOF_DIRECTORY, StockLoader.MANIFEST),
            StandardCharsets.ISO_8859_1);
    files.keySet().stream()
        .filter(name -> name.equals(StockLoader.MANIFEST) || manifest.contains(name))
        .forEach(name -> contents.put(name, member.disk.read(Member.AOF_DIRECTORY, name)));
    return contents;
  }

  /**
   * Returns the replication offset after the last complete command or transaction in the newest
   * segment.
   */
  long lastUnitEnd(Member member) {
    return byOffset("stream").lastKey()
        + Wire.unitsEnd(member.disk.read(Member.AOF_DIRECTORY, newestSegment()));
  }

  String newestSegment() {
    return "stream-%020d.aof".formatted(byOffset("stream").lastKey());
  }

  /**
   * Returns the total size of the old segments and base snapshots, which a restart does not need.
   */
  long obsoleteBytes() {
    return obsoleteSegmentBytes() + oldBaseBytes();
  }

  /** Returns the total size of the old segments, which a restart does not need. */
  long obsoleteSegmentBytes() {
    return byOffset("stream").headMap(newestBase()).values().stream()
        .mapToLong(SimulatedDisk.Length::bytes)
        .sum();
  }

  @Override
  public String toString() {
    return files.entrySet().stream()
        .map(file ->
            file.getKey() + " " + file.getValue().syncedBytes() + "/" + file.getValue().bytes())
        .collect(Collectors.joining(", "));
  }
}
