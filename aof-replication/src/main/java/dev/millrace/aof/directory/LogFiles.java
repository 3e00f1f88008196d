package dev.millrace.aof.directory;

import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.GapName;
import dev.millrace.aof.format.SegmentName;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The files in an AOF directory, grouped by kind and sorted by offset, plus leftover temporary
 * files.
 *
 * @param segments the uncompressed segments
 */
public record LogFiles(
    List<SegmentName> segments,
    List<SegmentName> compressed,
    List<BaseName> bases,
    List<GapName> gaps,
    List<String> leftovers,
    boolean replicasOnly) {
  /** Name prefix of all unfinished files. */
  public static final String TEMPORARY_PREFIX = "temp-";

  /** Name prefix of the base that is replacing the AOF. */
  public static final String RESTART_PREFIX = "restart-";

  /** Name prefix of the file that marks an unfinished rollback. */
  public static final String ROLLBACK_PREFIX = "rollback-";

  /** Marker file for an AOF that only serves replicas and is not loaded on restart. */
  public static final String REPLICAS_ONLY = "replicas-only";

  public static LogFiles list(SegmentStore store) throws IOException {
    List<SegmentName> segments = new ArrayList<>();
    List<SegmentName> compressed = new ArrayList<>();
    List<BaseName> bases = new ArrayList<>();
    List<GapName> gaps = new ArrayList<>();
    List<String> leftovers = new ArrayList<>();
    boolean replicasOnly = false;
    for (String name : store.list()) {
      boolean isPlain = SegmentName.parse(name).isPresent();
      SegmentName.parseStored(name).ifPresent(isPlain ? segments::add : compressed::add);
      BaseName.parse(name).ifPresent(bases::add);
      GapName.parse(name).ifPresent(gaps::add);
      if (TemporaryNames.matches(name) && TemporaryNames.parsePartial(name) == null) {
        leftovers.add(name);
      }
      replicasOnly |= name.equals(REPLICAS_ONLY);
    }
    segments.sort(null);
    compressed.sort(null);
    bases.sort(null);
    gaps.sort(Comparator.comparingLong(GapName::startOffset));
    leftovers.sort(null);
    return new LogFiles(segments, compressed, bases, gaps, leftovers, replicasOnly);
  }

  /** Returns the names of all segments, compressed or not, without duplicates. */
  public List<SegmentName> allSegments() {
    return Stream.concat(segments.stream(), compressed.stream()).distinct().sorted().toList();
  }
}
