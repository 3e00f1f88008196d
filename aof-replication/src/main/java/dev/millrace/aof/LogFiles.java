package dev.millrace.aof;

import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The files in an AOF directory, grouped by kind and sorted by offset, plus leftover temporary
 * files.
 *
 * @param segments the uncompressed segments
 */
record LogFiles(
    List<SegmentName> segments,
    List<SegmentName> compressed,
    List<BaseName> bases,
    List<String> leftovers,
    boolean replicasOnly) {
  /** Name prefix of all unfinished files. */
  static final String TEMPORARY_PREFIX = "temp-";

  /** Marker file for an AOF that only serves replicas and is not loaded on restart. */
  static final String REPLICAS_ONLY = "replicas-only";

  static LogFiles list(SegmentStore store) throws IOException {
    List<SegmentName> segments = new ArrayList<>();
    List<SegmentName> compressed = new ArrayList<>();
    List<BaseName> bases = new ArrayList<>();
    List<String> leftovers = new ArrayList<>();
    boolean replicasOnly = false;
    for (String name : store.list()) {
      boolean isPlain = SegmentName.parse(name).isPresent();
      SegmentName.parseStored(name).ifPresent(isPlain ? segments::add : compressed::add);
      BaseName.parse(name).ifPresent(bases::add);
      if (TemporaryNames.matches(name) && PartialBase.identityOf(name) == null) {
        leftovers.add(name);
      }
      replicasOnly |= name.equals(REPLICAS_ONLY);
    }
    segments.sort(null);
    compressed.sort(null);
    bases.sort(null);
    leftovers.sort(null);
    return new LogFiles(segments, compressed, bases, leftovers, replicasOnly);
  }

  /** Returns the names of all segments, compressed or not, without duplicates. */
  List<SegmentName> allSegments() {
    return Stream.concat(segments.stream(), compressed.stream()).distinct().sorted().toList();
  }

  static BaseInfo baseInfo(SegmentStore store, BaseName name, long bytes) throws IOException {
    return new BaseInfo(name.offset(), store.path(name.fileName()), bytes);
  }

  /**
   * Returns a copy of the manifest that lists the given base and every segment from the base's
   * offset on.
   */
  static Manifest manifestOf(Manifest old, BaseName base, Segment[] segments) {
    Manifest updated = old.withBase(base);
    for (Segment segment : segments) {
      boolean known = updated.segments().stream().anyMatch(e -> e.segment().equals(segment.name()));
      if (segment.start() >= base.offset() && !known) {
        updated = updated.plus(segment.name());
      }
    }
    return updated;
  }
}
