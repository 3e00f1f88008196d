package dev.millrace.tools.aof;

import dev.millrace.aof.check.LogInspector;
import dev.millrace.aof.check.TailCheck;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.directory.BackupIndex;
import dev.millrace.aof.directory.SegmentFiles;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.CutName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.ShellWord;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.format.TimeSpan;
import dev.millrace.aof.integrity.Checksum;
import dev.millrace.aof.integrity.SuspectCommands;
import dev.millrace.aof.ledger.LedgerState;
import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.aof.read.ReplayTarget;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.recovery.stream.UnitScanner;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * A {@link Branch} stored in a local directory.
 *
 * <p>Owned by: one thread. Verifications run on others.
 */
public final class DirectoryBranch extends Branch {
  private final LogDirectory log;
  private final LogInspector inspector;
  private final Kind kind;
  private final LedgerState state;
  private final List<Segment> segments = new ArrayList<>();
  private final List<Base> bases = new ArrayList<>();
  private final NavigableMap<Long, ReplicationId> ids = new TreeMap<>();
  private final List<BranchTimes.Page> indexedTimes = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private final SortedSet<Long> suspectOffsets = new ConcurrentSkipListSet<>();
  private Map<Long, List<Checksum>> ledgerChecksums = Map.of();
  private List<OffsetRange> gaps = List.of();
  private boolean beganEmpty;
  private long identity;
  private long divergenceOffset;
  private String missingEnd = "";

  public DirectoryBranch(LogDirectory log) throws IOException {
    this.log = log;
    List<String> names = log.store().list();
    // Ignore the backup's index files if there is also a directory named "ledger". That directory
    // shows that a server has been started on this backup, so the indexes are stale.
    boolean indexed =
        names.stream().anyMatch(name -> name.endsWith(BackupIndex.SUFFIX))
            && !Files.exists(log.path().resolve("ledger"));
    kind = indexed ? Kind.BACKUP : Kind.AOF;
    // Read the manifest first: a server records an empty start in the ledger before it lists a
    // base.
    Manifest manifest = log.manifest();
    LogDirectory.LedgerContents ledger =
        indexed ? new LogDirectory.LedgerContents(List.of(), "") : log.readLedger();
    inspector = log.inspector(ledger);
    state = LedgerState.of(ledger.records());
    beganEmpty = state.beganEmpty() || (manifest != null && manifest.base() == null);
    if (indexed) {
      readIndexes(names);
    } else {
      readLedger(ledger);
      suspectOffsets.addAll(SuspectCommands.in(log.store()));
    }
  }

  private void readLedger(LogDirectory.LedgerContents ledger) throws IOException {
    if (!ledger.error().isEmpty()) {
      warnings.add(ledger.error() + ", so the segments have no checksums to verify");
    }
    ledgerChecksums = inspector.checksums();
    for (BaseInfo base : inspector.bases()) {
      addBase(base);
    }
    readLayout(inspector.layout());
    if (segments.isEmpty()) {
      missingEnd = "it has no segment";
    }
    while (bases.size() > 1
        && !segments.isEmpty()
        && bases.getFirst().offset() < segments.getFirst().start()) {
      bases.removeFirst();
    }
    for (LogInspector.Finding finding : inspector.missingFiles()) {
      missingEnd = finding.file() + " " + finding.problem();
    }
    if (!segments.isEmpty()
        && checksums(segments.getLast()).stream().anyMatch(sum -> sum.to() > end())) {
      missingEnd = segments.getLast().fileName() + " is shorter than the ledger says";
    }
    for (CutName cut : inspector.cuts()) {
      if (!segments.isEmpty() && cut.from() >= segments.getFirst().start()) {
        warnings.add(
            "a rollback discarded writes at offset %d, which are not included although clients may have seen them. `millrace aof dump %s` prints them"
                .formatted(cut.from(), ShellWord.of(path().resolve(cut.fileName()))));
      }
    }
    if (inspector.isBeingReplaced()) {
      missingEnd =
          "a full sync or a rollback has not finished; a server that starts there finishes it";
    }
    ReplicationHistory history = state.history();
    if (history != null) {
      ids.put(start(), history.psyncId(end()));
    }
  }

  private void readLayout(LogInspector.Layout layout) {
    for (LogInspector.SegmentReport report : layout.segments()) {
      segments.add(
          new Segment(report.segment().range().start(), report.segment().range().end(), ""));
    }
    gaps = layout.gaps();
    for (OffsetRange gap : gaps) {
      // The server has deleted this file, but a restore from a base there needs a segment.
      Segment empty = new Segment(gap.start(), gap.start(), "");
      if (!segments.contains(empty)) {
        segments.add(empty);
      }
    }
    segments.sort(Comparator.comparingLong(Segment::start));
  }

  private void readIndexes(List<String> names) throws IOException {
    TreeSet<Long> starts = new TreeSet<>();
    for (String name : names) {
      SegmentName.parse(name.replace(BackupIndex.SUFFIX, ""))
          .ifPresent(segment -> starts.add(segment.startOffset()));
    }
    starts.forEach(this::readIndex);
    for (LogInspector.Finding finding : inspector.missingFiles()) {
      // A file in the manifest is missing. Report it only if it would follow the last segment. A
      // copy of a running backup can lack other files, because they were pruned or have not been
      // copied yet.
      if (missingEnd.isEmpty() && finding.offset() >= end() && !starts.contains(finding.offset())) {
        missingEnd = finding.file() + " is missing";
      }
    }
    for (BaseInfo base : inspector.bases()) {
      if (segments.stream().anyMatch(segment -> segment.start() == base.offset())) {
        addBase(base);
      }
    }
    // A running backup may be pruning the segments before its oldest base.
    while (!bases.isEmpty()
        && segments.getFirst().start() < start()
        && !segments.getFirst().problem().isEmpty()) {
      segments.removeFirst();
    }
  }

  private void addBase(BaseInfo base) throws IOException {
    bases.add(
        new Base(base.offset(), base.bytes(), Files.getLastModifiedTime(base.path()).toMillis()));
  }

  private void readIndex(long start) {
    String name = new SegmentName(start).fileName();
    try {
      BackupIndex index = BackupIndex.read(log.store(), name);
      // Skip files of an older history, which an incremental copy may have left in this directory.
      if (index.branch() < identity) {
        return;
      }
      if (index.branch() > identity) {
        segments.removeIf(earlier -> identity != 0);
        ids.clear();
        indexedTimes.clear();
        identity = index.branch();
      }
      divergenceOffset = index.ownFrom();
      ids.putAll(index.ids());
      TimeSpan span = TimeSpan.of(index.marks());
      if (span != null) {
        indexedTimes.add(new BranchTimes.Page(span, () -> marksOf(name)));
      }
      long fileEnd = start + (log.store().exists(name) ? Files.size(path().resolve(name)) : 0);
      long end =
          index.checksums().stream()
              .mapToLong(Checksum::to)
              .filter(to -> to <= fileEnd)
              .max()
              .orElse(start);
      boolean isShort = !index.checksums().isEmpty() && index.checksums().getLast().to() > fileEnd;
      String problem =
          !isShort
              ? ""
              : name + (fileEnd == start ? " is missing or empty" : " is shorter than its index");
      segments.add(new Segment(start, end, problem));
      // A segment that is shorter than its index says is an error only if it is sealed or empty. An
      // unsealed segment can be short because it was copied while the backup was still writing it.
      if (isShort && (index.sealed() || fileEnd == start)) {
        missingEnd = problem;
      } else {
        missingEnd = index.sealed() ? new SegmentName(end).fileName() + " is missing" : "";
      }
    } catch (IOException e) {
      missingEnd = FileErrors.of(e);
      segments.add(new Segment(start, start, missingEnd));
    }
  }

  /** The timestamps of a segment; none if a running backup has pruned it. */
  private List<TimeMark> marksOf(String segment) throws IOException {
    return log.store().exists(segment + BackupIndex.SUFFIX)
        ? BackupIndex.read(log.store(), segment).marks()
        : List.of();
  }

  /** The directory that holds the segments. */
  public Path path() {
    return log.path();
  }

  @Override
  public Kind kind() {
    return kind;
  }

  @Override
  public long identity() {
    return identity;
  }

  @Override
  public long divergenceOffset() {
    return divergenceOffset;
  }

  @Override
  public List<Segment> segments() {
    return segments;
  }

  @Override
  public List<OffsetRange> gaps() {
    return gaps;
  }

  @Override
  public List<Base> bases() {
    return bases;
  }

  @Override
  public NavigableMap<Long, ReplicationId> ids() {
    return ids;
  }

  @Override
  boolean startsEmpty() {
    return beganEmpty() && lacksBaseAtZero();
  }

  /** An absent base proves nothing: retention may have deleted it, and kept its segments. */
  private boolean beganEmpty() {
    return beganEmpty;
  }

  @Override
  void assumeEmptyStart() {
    beganEmpty = true;
  }

  @Override
  String startCause() {
    if (kind == Kind.BACKUP) {
      return super.startCause();
    }
    RetentionLimit limit = state.limitAt(start());
    if (limit != null) {
      return "The server has deleted the older files "
          + switch (limit) {
            case SIZE, TIME, MEMORY -> "because of " + limit.setting();
            case VOLUME -> "for lack of free space on the volume";
            case BAD_SEGMENT -> "because one of them was missing or corrupt";
          };
    }
    if (!beganEmpty && lacksBaseAtZero()) {
      return "Nothing records what the dataset held at offset 0. If this server began empty, not from an RDB file, an AOF of Redis or a full sync, add --assume-empty-start";
    }
    return !segments.isEmpty() && segments.getFirst().start() < start()
        ? "The older segments have no base. They were fetched for an absent replica, or are from Millrace 0.3.0 or earlier, which kept only the newest two bases"
        : "The AOF begins there, or has no times for earlier writes";
  }

  private boolean lacksBaseAtZero() {
    return kind == Kind.AOF
        && !segments.isEmpty()
        && segments.getFirst().start() == 0
        && bases.stream().noneMatch(base -> base.offset() == 0)
        && !missingEnd.startsWith(new BaseName(0).fileName());
  }

  @Override
  public String missingEnd() {
    return missingEnd;
  }

  @Override
  public List<String> problems() {
    List<String> problems = new ArrayList<>(super.problems());
    if (kind == Kind.BACKUP) {
      bases.stream()
          .map(this::problemOf)
          .filter(problem -> !problem.isEmpty())
          .forEach(problems::add);
    }
    return problems;
  }

  private String problemOf(Base base) {
    try {
      BackupIndex index = BackupIndex.read(log.store(), base.fileName());
      return index.checksums().stream().anyMatch(sum -> sum.to() == base.bytes())
          ? ""
          : base.fileName() + " does not have the size that its index gives";
    } catch (IOException e) {
      // A missing file is not an error: a running backup may have pruned the base since it was
      // listed.
      return Files.exists(fileOf(base)) ? FileErrors.of(e) : "";
    }
  }

  @Override
  public List<String> warnings() {
    List<String> all = new ArrayList<>(warnings);
    if (!suspectOffsets.isEmpty()) {
      all.add(
          "a power cut may have corrupted long commands that have a run of zero bytes and no checksum: %d, the first at offset %d"
              .formatted(suspectOffsets.size(), suspectOffsets.getFirst()));
    }
    if (missingEnd.isEmpty() && !segments.isEmpty() && !segments.getLast().problem().isEmpty()) {
      all.add(
          segments.getLast().problem()
              + ", as in a copy of a running backup: it ends at offset "
              + end());
    }
    return all;
  }

  public LogDirectory log() {
    return log;
  }

  public LogInspector inspector() {
    return inspector;
  }

  private List<Checksum> checksums(Segment segment) throws IOException {
    return kind == Kind.BACKUP
        ? BackupIndex.read(log.store(), segment.fileName()).checksums()
        : ledgerChecksums.getOrDefault(segment.start(), List.of());
  }

  @Override
  public String address() {
    return path().toString();
  }

  @Override
  public String shard() {
    return String.valueOf(Objects.requireNonNull(path().getParent()).getFileName());
  }

  @Override
  public String directoryName() {
    return String.valueOf(path().getFileName()).replaceAll(DirectoryLocation.ENDED + ".*", "");
  }

  @Override
  public String logName() {
    return log.options().name();
  }

  @Override
  public long modifiedMillis() throws IOException {
    return Files.getLastModifiedTime(path()).toMillis();
  }

  @Override
  List<BranchTimes.Page> timePages() throws IOException {
    if (kind == Kind.BACKUP) {
      return indexedTimes;
    }
    List<TimeMark> marks = new ServerTimes(this).marks();
    TimeSpan span = TimeSpan.of(marks);
    return span == null ? List.of() : List.of(new BranchTimes.Page(span, () -> marks));
  }

  @Override
  public Path fileOf(Base base) {
    return log.store().path(base.fileName());
  }

  @Override
  public Background begin(Background.Task verification) {
    return Background.start(path(), verification);
  }

  @Override
  public void verify(Base base) throws IOException {
    Path path = path().resolve(base.fileName());
    if (kind == Kind.AOF) {
      Optional<LogInspector.Finding> finding =
          BaseCheck.of(
              new BaseInfo(base.offset(), fileOf(base), base.bytes()), inspector.records());
      if (finding.isPresent()) {
        throw new IOException(path + " is corrupt: " + finding.get().problem());
      }
      return;
    }
    try (FileChannel file = FileChannel.open(fileOf(base))) {
      BackupIndex index = BackupIndex.read(log.store(), base.fileName());
      if (index.branch() != identity
          || !index.checksums().equals(List.of(Checksum.of(file, 0, 0, file.size())))) {
        throw new IOException(path + " is corrupt or incomplete: checksum mismatch");
      }
    }
  }

  @Override
  public void verify(Segment segment, long upTo) throws IOException {
    if (upTo == segment.start()) {
      return;
    }
    try (SegmentFile file = open(segment)) {
      for (Checksum sum : checksums(segment)) {
        if (sum.from() < upTo
            && (sum.to() > segment.end() || !sum.matches(file, segment.start()))) {
          throw new IOException(
              path().resolve(file.name())
                  + " is corrupt: checksum mismatch between offsets "
                  + sum.from()
                  + " and "
                  + sum.to()
                  + ". Use another copy of the file, or restore with --to-offset "
                  + sum.from());
        }
      }
      if (kind == Kind.AOF) {
        verifyTail(file, segment, upTo);
      }
    }
  }

  /**
   * Verifies the part of a segment that follows its last recorded checksum. It uses the same check
   * as a server at startup.
   */
  private void verifyTail(SegmentFile file, Segment segment, long upTo) throws IOException {
    long from = checksums(segment).stream().mapToLong(Checksum::to).max().orElse(segment.start());
    if (from >= upTo) {
      return;
    }
    try (Arena arena = Arena.ofShared()) {
      TailCheck tail =
          TailCheck.of(
              log.store(),
              new SegmentName(segment.start()),
              file.map(arena, upTo - segment.start()),
              from,
              new UnitScanner());
      if (tail.torn().isPresent()) {
        throw new IOException(
            "%s is corrupt: checksum mismatch in the command at offset %d. Restore with --to-offset %d"
                .formatted(
                    path().resolve(file.name()), tail.torn().getAsLong(), tail.torn().getAsLong()));
      }
      if (segment.start() == segments.getLast().start() && state.mayHaveLostPages(log.store())) {
        suspectOffsets.addAll(tail.doubtful());
      }
    }
  }

  @Override
  public List<Long> suspectOffsets() {
    return List.copyOf(suspectOffsets);
  }

  @Override
  void read(Segment segment, long from, long to, ReplayTarget target) throws IOException {
    try (SegmentFile file = open(segment);
        Arena arena = Arena.ofShared()) {
      target.replay(from, file.map(arena, from - segment.start(), to - from));
    }
  }

  private SegmentFile open(Segment segment) throws IOException {
    return SegmentFiles.open(log.store(), new SegmentName(segment.start()));
  }
}
