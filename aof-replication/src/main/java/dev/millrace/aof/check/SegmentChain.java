package dev.millrace.aof.check;

import dev.millrace.aof.directory.CompressedIndex;
import dev.millrace.aof.directory.LogFiles;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.GapName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.ShellWord;
import dev.millrace.aof.integrity.LogDamagedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A directory's segments as a contiguous chain: each ends where the next begins (law L2).
 *
 * @param older the segments and marked gaps that lead up to {@code from}
 * @param needed the segments that a restart needs; never empty, and the last is open
 * @param from offset at which replay starts: the base snapshot's offset, or 0 without a base
 */
public record SegmentChain(List<Link> older, List<Link> needed, long from) {
  /**
   * A segment and its end offset, derived from the file length.
   *
   * @param end replication offset just past its last byte
   * @param isGap whether it is no segment, but stands for what a {@link GapName} marks
   */
  public record Link(SegmentName name, long end, boolean isGap) {
    public Link(SegmentName name, long end) {
      this(name, end, false);
    }
  }

  /** Whether this segment is older than the base, and no part of the chain. */
  public boolean omits(SegmentName name) {
    return name.startOffset() < from
        && older.stream().noneMatch(link -> !link.isGap() && link.name().equals(name));
  }

  /** Whether the chain has no gap that begins at this marker. */
  public boolean omits(GapName gap) {
    return older.stream()
        .noneMatch(link -> link.isGap() && link.name().startOffset() == gap.startOffset());
  }

  public Link last() {
    return needed.getLast();
  }

  public static SegmentChain of(
      SegmentStore store,
      String logName,
      LogFiles files,
      Map<SegmentName, CompressedIndex> compressed,
      @Nullable Manifest listed,
      @Nullable BaseName base)
      throws IOException {
    requireListed(store, logName, files, listed);
    if (base == null && !files.segments().isEmpty()) {
      long first = files.segments().getFirst().startOffset();
      if (first != 0) {
        throw new LogDamagedException(
            files.segments().getFirst().fileName(),
            first,
            "the AOF starts in the middle of the stream and has no base",
            "restore its base from a backup");
      }
    }
    long from = base == null ? 0 : base.offset();
    List<Link> all = new ArrayList<>();
    for (SegmentName name : files.segments()) {
      try (SegmentFile file = store.openToRead(name.fileName())) {
        all.add(new Link(name, name.startOffset() + file.size()));
      }
    }
    compressed.forEach(
        (name, index) -> all.add(new Link(name, name.startOffset() + index.table().plainBytes())));
    all.sort(Comparator.comparing(Link::name));
    List<Link> needed =
        new ArrayList<>(all.stream().filter(l -> l.name().startOffset() >= from).toList());
    if (needed.isEmpty() || needed.getFirst().name().startOffset() != from) {
      needed.addFirst(firstAfterBase(store, from, needed));
    }
    for (int i = 0; i + 1 < needed.size(); i++) {
      requireContiguous(store, needed.get(i), needed.get(i + 1));
    }
    return new SegmentChain(older(all, files.gaps(), from), needed, from);
  }

  private static void requireListed(
      SegmentStore store, String logName, LogFiles files, @Nullable Manifest listed)
      throws LogDamagedException {
    if (listed == null) {
      return;
    }
    BaseName base = listed.base();
    if (base != null && !files.bases().contains(base)) {
      throw new LogDamagedException(
          base.fileName(), base.offset(), "the base is missing", "restore it from a backup");
    }
    for (Manifest.Entry entry : listed.segments()) {
      if (!files.segments().contains(entry.segment())) {
        throw new LogDamagedException(
            entry.segment().fileName(),
            entry.segment().startOffset(),
            "a segment listed in " + Manifest.fileName(logName) + " is missing",
            "millrace aof truncate "
                + ShellWord.of(store.directory())
                + " "
                + entry.segment().startOffset());
      }
    }
  }

  /**
   * Handles an AOF in which no segment starts at the base snapshot's offset. If later segments
   * exist, the AOF has a gap and this method throws. Otherwise it creates an empty segment at that
   * offset.
   */
  private static Link firstAfterBase(SegmentStore store, long from, List<Link> needed)
      throws IOException {
    SegmentName name = new SegmentName(from);
    if (!needed.isEmpty()) {
      throw new LogDamagedException(
          name.fileName(),
          from,
          "the segment that starts at the base is missing",
          "millrace aof truncate " + ShellWord.of(store.directory()) + " " + from);
    }
    store.create(name.fileName()).close();
    store.syncDirectory();
    return new Link(name, from);
  }

  private static void requireContiguous(SegmentStore store, Link link, Link next)
      throws LogDamagedException {
    long nextStart = next.name().startOffset();
    if (link.end() == nextStart) {
      return;
    }
    long offset = Math.min(link.end(), nextStart);
    throw new LogDamagedException(
        link.name().fileName(),
        offset,
        "the segment ends at " + link.end() + " but the next one starts at " + nextStart,
        "millrace aof truncate " + ShellWord.of(store.directory()) + " " + offset);
  }

  /**
   * Returns the segments and marked gaps that lead up to the given offset, oldest first. Omits any
   * segments before another gap, because they are unusable (law L2).
   */
  private static List<Link> older(List<Link> all, List<GapName> gaps, long from) {
    Map<Long, Link> byEnd = new HashMap<>();
    all.stream()
        .filter(link -> link.name().startOffset() < link.end())
        .forEach(link -> byEnd.put(link.end(), link));
    List<Link> newestFirst = new ArrayList<>();
    for (Link link = leadingTo(from, byEnd, gaps);
        link != null;
        link = leadingTo(link.name().startOffset(), byEnd, gaps)) {
      newestFirst.add(link);
    }
    return newestFirst.reversed();
  }

  private static @Nullable Link leadingTo(long end, Map<Long, Link> byEnd, List<GapName> gaps) {
    Link segment = byEnd.get(end);
    return segment != null
        ? segment
        : gaps.reversed().stream()
            .filter(gap -> gap.startOffset() < end)
            .findFirst()
            .map(gap -> new Link(new SegmentName(gap.startOffset()), end, true))
            .orElse(null);
  }

  /**
   * Returns a manifest that lists exactly the files that a restart needs. Files that were already
   * listed keep their sequence numbers.
   */
  public Manifest manifest(@Nullable Manifest listed, @Nullable BaseName base, SegmentName open) {
    Manifest updated = listed;
    if (updated == null) {
      updated = new Manifest(base, base == null ? 0 : 1, List.of());
    }
    List<SegmentName> names = new ArrayList<>(needed.stream().map(Link::name).toList());
    if (!names.contains(open)) {
      names.add(open);
    }
    for (SegmentName name : names) {
      if (updated.segments().stream().noneMatch(e -> e.segment().equals(name))) {
        updated = updated.plus(name);
      }
    }
    return updated;
  }
}
