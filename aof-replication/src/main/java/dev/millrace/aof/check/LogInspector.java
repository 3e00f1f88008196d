package dev.millrace.aof.check;

import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.core.SegmentInfo;
import dev.millrace.aof.directory.CompressedSegment;
import dev.millrace.aof.directory.LogFiles;
import dev.millrace.aof.directory.SegmentFiles;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.CutName;
import dev.millrace.aof.format.GapName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.OffsetTime;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.StreamScanner;
import dev.millrace.aof.integrity.Checksum;
import dev.millrace.aof.integrity.LogDamagedException;
import dev.millrace.aof.integrity.SuspectCommands;
import dev.millrace.aof.ledger.LedgerFiles;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.ledger.LedgerState;
import dev.millrace.aof.zstd.CorruptFrameException;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationHistory;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Read-only access to an AOF directory, even while a server is using it. Implements {@code millrace
 * aof inspect}, {@code verify} and {@code dump}. Files that the server deletes meanwhile are left
 * out. Owned by: one thread.
 */
public final class LogInspector {
  private final SegmentStore store;
  private final LogOptions options;
  private final StreamScanner scanner;
  private final List<LedgerRecord> records;

  /**
   * Creates an inspector for a directory.
   *
   * @param records the ledger records from {@link #ledgerOf}; empty if the ledger is lost
   */
  public LogInspector(
      SegmentStore store, LogOptions options, StreamScanner scanner, List<LedgerRecord> records) {
    this.store = store;
    this.options = options;
    this.scanner = scanner;
    this.records = List.copyOf(records);
  }

  /** Reads the ledger of an AOF directory without modifying it. */
  public static List<LedgerRecord> ledgerOf(SegmentStore store) throws IOException {
    return LedgerFiles.read(store.directory());
  }

  /** The ledger's records, oldest first. */
  public List<LedgerRecord> records() {
    return records;
  }

  /**
   * Returns the times at which stream offsets were written, sorted by offset. The resolution is
   * about one second, and coarser for older data.
   */
  public List<OffsetTime> times() {
    return OffsetTime.of(records);
  }

  /** The manifest; null when there is none. */
  public @Nullable Manifest manifest() throws IOException {
    return Manifest.read(store, options.name());
  }

  /** Returns the base snapshots, oldest first, including those not in the manifest. */
  public List<BaseInfo> bases() throws IOException {
    List<BaseInfo> bases = new ArrayList<>();
    for (BaseName name : LogFiles.list(store).bases()) {
      try (SegmentFile file = store.openToRead(name.fileName())) {
        bases.add(BaseInfo.of(store, name, file.size()));
      } catch (NoSuchFileException deleted) {
        // A newer base has replaced it.
      }
    }
    return bases;
  }

  /** The files of writes discarded by rollbacks, sorted by offset. */
  public List<CutName> cuts() throws IOException {
    return store.list().stream()
        .flatMap(name -> CutName.parse(name).stream())
        .sorted(Comparator.comparingLong(CutName::from))
        .toList();
  }

  /**
   * A summary of one segment, for display.
   *
   * @param segment the file and its range; the last segment is not sealed
   * @param firstMillis time of its first checkpoint, or 0 if it has none
   * @param lastMillis time of its last checkpoint
   * @param checkpoints number of checkpoints
   */
  public record SegmentReport(
      SegmentInfo segment, long firstMillis, long lastMillis, int checkpoints) {}

  /**
   * The stream as the directory held it at one moment, in order of offset.
   *
   * @param gaps the ranges that a {@link GapName} marks, and that no segment holds
   */
  public record Layout(List<SegmentReport> segments, List<OffsetRange> gaps) {}

  public Layout layout() throws IOException {
    LogFiles files = settledFiles();
    List<SegmentReport> segments = reportsOf(files.allSegments());
    List<OffsetRange> stored = segments.stream().map(each -> each.segment().range()).toList();
    List<OffsetRange> gaps = new ArrayList<>();
    for (GapName marker : files.gaps().reversed()) {
      long start = marker.startOffset();
      // A crash may leave a marker within the segments, or after them.
      if (stored.stream().noneMatch(range -> range.start() <= start && start < range.end())) {
        Stream.concat(stored.stream(), gaps.stream())
            .mapToLong(OffsetRange::start)
            .filter(next -> next > start)
            .min()
            .ifPresent(end -> gaps.addFirst(new OffsetRange(start, end)));
      }
    }
    return new Layout(segments, gaps);
  }

  /**
   * A listing is not atomic, so one may show a gap without its marker while a server changes it.
   */
  private LogFiles settledFiles() throws IOException {
    LogFiles files = LogFiles.list(store);
    while (true) {
      LogFiles again = LogFiles.list(store);
      if (again.gaps().equals(files.gaps())
          && (again.gaps().isEmpty() || again.allSegments().equals(files.allSegments()))) {
        return again;
      }
      files = again;
    }
  }

  /** All segments in order of offset. */
  public List<SegmentReport> segments() throws IOException {
    return layout().segments();
  }

  private List<SegmentReport> reportsOf(List<SegmentName> names) throws IOException {
    LedgerState state = LedgerState.of(records);
    List<SegmentReport> reports = new ArrayList<>();
    for (int i = 0; i < names.size(); i++) {
      SegmentName name = names.get(i);
      Extent extent;
      try {
        extent = extentOf(names, i);
      } catch (NoSuchFileException deleted) {
        // Retention deletes the oldest first, so those before it are gone too. But a new gap
        // replaces only the empty segment at its start.
        if (!store.exists(new GapName(name.startOffset()).fileName())) {
          reports.clear();
        }
        continue;
      }
      OffsetRange range = new OffsetRange(name.startOffset(), extent.end());
      boolean isSealed = i + 1 < names.size();
      long storedBytes = isSealed ? extent.storedBytes() : range.lengthBytes();
      LedgerRecord.Sealed seal = state.sealed(name.startOffset());
      SegmentInfo info =
          isSealed && seal != null && seal.end() == range.end()
              ? new SegmentInfo(name, range, storedBytes, true, seal.crc32c(), seal.millis(), false)
              : new SegmentInfo(name, range, storedBytes, isSealed, null, 0, false);
      List<LedgerRecord.Checkpoint> checkpoints = state.checkpoints(name.startOffset());
      long first = checkpoints.isEmpty() ? 0 : checkpoints.getFirst().millis();
      long last = checkpoints.isEmpty() ? 0 : checkpoints.getLast().millis();
      reports.add(new SegmentReport(info, first, last, checkpoints.size()));
    }
    return reports;
  }

  private record Extent(String fileName, long end, long storedBytes) {}

  private Extent extentOf(List<SegmentName> names, int index) throws IOException {
    SegmentName name = names.get(index);
    try (SegmentFile file = SegmentFiles.open(store, name)) {
      long storedBytes =
          file instanceof CompressedSegment compressed
              ? compressed.index().table().storedBytes()
              : file.size();
      return new Extent(file.name(), name.startOffset() + file.size(), storedBytes);
    } catch (CorruptFrameException e) {
      // Assume that the corrupt segment ends where the next one starts, so that the other segments
      // stay readable.
      try (SegmentFile file = store.openToRead(name.compressedFileName())) {
        long end = names.get(Math.min(index + 1, names.size() - 1)).startOffset();
        return new Extent(file.name(), end, file.size());
      }
    }
  }

  /**
   * A problem found in an AOF.
   *
   * @param file the affected file
   * @param offset replication offset of the first suspect byte, or -1 if there is no single
   *     location
   * @param problem the description
   * @param torn whether a crash can explain the problem. Recovery repairs such problems
   *     automatically
   */
  public record Finding(String file, long offset, String problem, boolean torn) {

    /**
     * Whether corruption is only suspected (see {@link SuspectCommands}). An operator can dismiss
     * such a finding.
     */
    public boolean isDoubt() {
      return file.equals(SuspectCommands.fileName(offset));
    }

    @Override
    public String toString() {
      return file + (offset < 0 ? "" : " at replication offset " + offset) + ": " + problem;
    }
  }

  /**
   * Verifies the manifest and every checksum. Also checks that the segments consist of complete
   * commands, and have no unmarked gaps or overlaps (law L2). Returns the findings in offset order.
   */
  public List<Finding> verify() throws IOException {
    return verify(() -> {});
  }

  /** As {@link #verify()}, with a call after each segment. */
  public List<Finding> verify(Runnable progress) throws IOException {
    List<Finding> findings = new ArrayList<>();
    LogFiles files = settledFiles();
    Manifest manifest = verifyManifest(findings);
    LedgerState state = LedgerState.of(records);
    List<SegmentName> torn =
        ProvisionalSegments.of(files, manifest).afterTorn(store, scanner, state);
    List<SegmentName> segments =
        files.allSegments().stream().filter(n -> !torn.contains(n)).toList();
    Extent before = null;
    for (int i = 0; i < segments.size(); i++) {
      SegmentName name = segments.get(i);
      if (before != null && !leadsTo(before.end(), name, files)) {
        String gap =
            "ends at " + before.end() + " but the next segment starts at " + name.startOffset();
        long at = Math.min(before.end(), name.startOffset());
        findings.add(new Finding(before.fileName(), at, gap, false));
      }
      try {
        before = extentOf(segments, i);
        verifySegment(name, before, i + 1 == segments.size(), state, findings);
      } catch (NoSuchFileException deleted) {
        before = null;
      }
      progress.run();
    }
    for (SegmentName name : torn) {
      findings.add(
          new Finding(
              name.fileName(),
              name.startOffset(),
              "was never fsynced and follows a torn segment",
              true));
    }
    for (List<Long> doubts : SuspectCommands.byFirstOffset(store).values()) {
      long offset = doubts.getFirst();
      if (before != null && offset < before.end()) {
        findings.add(
            new Finding(
                SuspectCommands.fileName(offset),
                offset,
                SuspectCommands.describe(store, doubts),
                false));
      }
    }
    return findings;
  }

  private static boolean leadsTo(long end, SegmentName next, LogFiles files) {
    return end == next.startOffset()
        || (end < next.startOffset() && files.gaps().contains(new GapName(end)));
  }

  /** Returns the manifest, or null if it is missing or cannot be read. */
  private @Nullable Manifest verifyManifest(List<Finding> findings) throws IOException {
    String name = Manifest.fileName(options.name());
    Manifest manifest;
    try {
      manifest = manifest();
    } catch (IllegalArgumentException e) {
      findings.add(new Finding(name, -1, String.valueOf(e.getMessage()), false));
      return null;
    }
    if (manifest == null) {
      findings.add(new Finding(name, -1, "is missing", true));
      return null;
    }
    List<Finding> missing = new ArrayList<>();
    BaseName base = manifest.base();
    if (base != null && !store.exists(base.fileName())) {
      missing.add(new Finding(base.fileName(), base.offset(), "is missing", false));
    }
    for (Manifest.Entry entry : manifest.segments()) {
      SegmentName segment = entry.segment();
      if (!store.exists(segment.fileName())) {
        missing.add(new Finding(segment.fileName(), segment.startOffset(), "is missing", false));
      }
    }
    if (!missing.isEmpty() && !manifest.equals(manifest())) {
      // A running server has a new base, and has deleted the files that it replaces.
      return verifyManifest(findings);
    }
    findings.addAll(missing);
    return manifest;
  }

  private void verifySegment(
      SegmentName name, Extent extent, boolean last, LedgerState state, List<Finding> findings)
      throws IOException {
    long end = extent.end();
    SegmentChain.Link link = new SegmentChain.Link(name, end);
    try {
      SegmentCheck check = SegmentCheck.read(store, link, scanner, last);
      if (!last) {
        check.requireIntact(state, scanner);
        return;
      }
      long openEnd = check.openEnd(state, scanner, new ArrayList<>());
      if (openEnd < state.durable()) {
        findings.add(new Finding(name.fileName(), openEnd, state.describeLostTail(openEnd), false));
      }
      if (openEnd < end) {
        String torn = "a torn tail of " + (end - openEnd) + " bytes";
        findings.add(new Finding(name.fileName(), openEnd, torn, true));
      }
    } catch (LogDamagedException e) {
      findings.add(new Finding(extent.fileName(), e.offset(), e.problem(), false));
    } catch (CorruptFrameException e) {
      findings.add(new Finding(extent.fileName(), name.startOffset(), e.problem(), false));
    }
  }

  /** Returns the checksums recorded in the ledger, keyed by each segment's start offset. */
  public Map<Long, List<Checksum>> checksums() throws IOException {
    LedgerState state = LedgerState.of(records);
    Map<Long, List<Checksum>> all = new HashMap<>();
    for (SegmentName name : LogFiles.list(store).allSegments()) {
      long start = name.startOffset();
      List<Checksum> sums = new ArrayList<>();
      state
          .checkpoints(start)
          .forEach(c -> sums.add(new Checksum(c.from(), c.offset(), c.crc32c())));
      LedgerRecord.Sealed seal = state.sealed(start);
      long covered = sums.stream().mapToLong(sum -> sum.to() - sum.from()).sum();
      all.put(
          start,
          seal == null || covered == seal.end() - start
              ? sums
              : List.of(new Checksum(start, seal.end(), seal.crc32c())));
    }
    return all;
  }

  /** The replication IDs according to the ledger; null when it has none. */
  public @Nullable ReplicationHistory history() {
    return LedgerState.of(records).history();
  }

  /** The files that the manifest lists and the directory lacks. */
  public List<Finding> missingFiles() throws IOException {
    List<Finding> findings = new ArrayList<>();
    verifyManifest(findings);
    return findings.stream().filter(finding -> finding.offset() >= 0).toList();
  }

  /** Whether a full sync or a rollback has begun to change the files, and has not finished. */
  public boolean isBeingReplaced() throws IOException {
    return store.list().stream()
        .anyMatch(name ->
            name.startsWith(LogFiles.RESTART_PREFIX) || name.startsWith(LogFiles.ROLLBACK_PREFIX));
  }
}
