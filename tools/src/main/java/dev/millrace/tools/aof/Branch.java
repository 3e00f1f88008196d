package dev.millrace.tools.aof;

import dev.millrace.aof.BackupIndex;
import dev.millrace.aof.BaseInfo;
import dev.millrace.aof.BaseName;
import dev.millrace.aof.Checksum;
import dev.millrace.aof.FileTrouble;
import dev.millrace.aof.LogInspector;
import dev.millrace.aof.ReplayTarget;
import dev.millrace.aof.SegmentName;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * One history in one directory, as it was when it was opened: a server's AOF, or a part of a backup
 * between two divergences. Only reads; a server or a backup may be writing meanwhile.
 *
 * <p>Owned by: one thread.
 */
public final class Branch {
  /** What keeps its checksums and times. */
  public enum Kind {
    /** A ledger, if anything: a server's AOF, or a backup of an earlier release. */
    AOF,

    /** An index for each file. */
    BACKUP
  }

  /**
   * A segment.
   *
   * @param end where its usable bytes end
   * @param problem why it is incomplete; empty if it is not
   */
  public record Segment(long start, long end, String problem) {
    /** Its file's name. */
    public String fileName() {
      return new SegmentName(start).fileName();
    }
  }

  private final LogDirectory log;
  private final LogInspector inspector;
  private final Kind kind;
  private final List<Segment> segments = new ArrayList<>();
  private final List<BaseInfo> bases = new ArrayList<>();
  private final NavigableMap<Long, ReplicationId> ids = new TreeMap<>();
  private final List<String> notes = new ArrayList<>();
  private Map<Long, List<Checksum>> ledgerChecksums = Map.of();
  private long identity;
  private long ownFrom;
  private String missingEnd = "";

  Branch(LogDirectory log) throws IOException {
    this.log = log;
    List<String> names = log.store().list();
    // A server that was started in a backup has written on without the indexes.
    boolean indexed =
        names.stream().anyMatch(name -> name.endsWith(BackupIndex.SUFFIX))
            && !Files.exists(log.path().resolve("ledger"));
    kind = indexed ? Kind.BACKUP : Kind.AOF;
    LogDirectory.Notes ledger = indexed ? new LogDirectory.Notes(List.of(), "") : log.notes();
    inspector = log.inspector(ledger);
    if (indexed) {
      readIndexes(names);
    } else {
      readLedger(ledger);
    }
  }

  private void readLedger(LogDirectory.Notes ledger) throws IOException {
    if (!ledger.complaint().isEmpty()) {
      notes.add(ledger.complaint() + ", so the segments have no checksums to verify");
    }
    ledgerChecksums = inspector.checksums();
    bases.addAll(inspector.bases());
    for (LogInspector.SegmentReport report : inspector.segments()) {
      segments.add(
          new Segment(report.segment().range().start(), report.segment().range().end(), ""));
    }
    for (LogInspector.Finding finding : inspector.missingFiles()) {
      missingEnd = finding.file() + " " + finding.problem();
    }
    if (!segments.isEmpty()
        && checksums(segments.getLast()).stream().anyMatch(sum -> sum.to() > end())) {
      missingEnd = segments.getLast().fileName() + " is shorter than the ledger says";
    }
    ReplicationHistory history = inspector.history();
    if (history != null) {
      ids.put(start(), history.nameOfStream(end()));
    }
  }

  private void readIndexes(List<String> names) throws IOException {
    TreeSet<Long> starts = new TreeSet<>();
    for (String name : names) {
      SegmentName.parse(name.replace(BackupIndex.SUFFIX, ""))
          .ifPresent(segment -> starts.add(segment.startOffset()));
    }
    starts.forEach(this::readIndex);
    for (LogInspector.Finding finding : inspector.missingFiles()) {
      // In a copy, the manifest can be older than a pruning, or newer than the files.
      if (missingEnd.isEmpty() && finding.offset() >= end() && !starts.contains(finding.offset())) {
        missingEnd = finding.file() + " is missing";
      }
    }
    for (BaseInfo base : inspector.bases()) {
      if (segments.stream().anyMatch(segment -> segment.start() == base.offset())) {
        bases.add(base);
      }
    }
  }

  private void readIndex(long start) {
    String name = new SegmentName(start).fileName();
    try {
      BackupIndex index = BackupIndex.read(log.store(), name);
      // A copy made without deleting can still hold files of the branch that had this name before.
      if (index.branch() < identity) {
        return;
      }
      if (index.branch() > identity) {
        segments.removeIf(earlier -> identity != 0);
        ids.clear();
        identity = index.branch();
      }
      ownFrom = index.ownFrom();
      ids.putAll(index.ids());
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
      missingEnd =
          !index.sealed()
              ? ""
              : isShort ? problem : new SegmentName(end).fileName() + " is missing";
    } catch (IOException e) {
      missingEnd = FileTrouble.of(e);
      segments.add(new Segment(start, start, missingEnd));
    }
  }

  /** The directory. */
  public Path path() {
    return log.path();
  }

  /** What keeps its checksums and times. */
  public Kind kind() {
    return kind;
  }

  /** Its number in its indexes; 0 without any. */
  public long identity() {
    return identity;
  }

  /** The offset before which it only repeats an earlier branch. */
  public long ownFrom() {
    return ownFrom;
  }

  /** The segments, oldest first. */
  public List<Segment> segments() {
    return segments;
  }

  /** The bases, oldest first. */
  public List<BaseInfo> bases() {
    return bases;
  }

  /** The replication IDs, each by the offset from which the stream was received under it. */
  public NavigableMap<Long, ReplicationId> ids() {
    return ids;
  }

  /** The first offset that can be restored. */
  public long start() {
    return startsEmpty() ? 0 : bases.isEmpty() ? end() : bases.getFirst().offset();
  }

  /** Whether its stream begins with an empty dataset, and needs no base. */
  boolean startsEmpty() {
    return kind == Kind.AOF
        && !segments.isEmpty()
        && segments.getFirst().start() == 0
        && bases.stream().noneMatch(base -> base.offset() == 0)
        && !missingEnd.startsWith(new BaseName(0).fileName());
  }

  /** The last offset that can be restored. */
  public long end() {
    return segments.isEmpty() ? 0 : segments.getLast().end();
  }

  /** Why the branch is known to continue beyond {@link #end}; empty if it is not. */
  public String missingEnd() {
    return missingEnd;
  }

  /** The files that are known to be missing or incomplete, without reading the stream. */
  public List<String> problems() {
    List<String> problems = new ArrayList<>();
    if (bases.isEmpty() && !startsEmpty()) {
      problems.add("the base (base-*.rdb) or its first segment is missing");
    }
    for (int i = 1; i < segments.size(); i++) {
      if (segments.get(i).start() > start()
          && segments.get(i - 1).end() != segments.get(i).start()) {
        problems.add(holeAfter(segments.get(i - 1)));
      }
    }
    if (!missingEnd.isEmpty()) {
      problems.add(missingEnd);
    }
    return problems;
  }

  static String holeAfter(Segment segment) {
    return segment.problem().isEmpty()
        ? "the stream from offset "
            + segment.end()
            + " on is missing (after "
            + segment.fileName()
            + ", or at the end of its index)"
        : segment.problem();
  }

  /** What a reader should know, although it prevents nothing. */
  List<String> notes() {
    List<String> all = new ArrayList<>(notes);
    if (missingEnd.isEmpty() && !segments.isEmpty() && !segments.getLast().problem().isEmpty()) {
      all.add(
          segments.getLast().problem()
              + ", as in a copy of a running backup: it ends at offset "
              + end());
    }
    return all;
  }

  LogDirectory log() {
    return log;
  }

  LogInspector inspector() {
    return inspector;
  }

  List<Checksum> checksums(Segment segment) throws IOException {
    return kind == Kind.BACKUP
        ? BackupIndex.read(log.store(), segment.fileName()).checksums()
        : ledgerChecksums.getOrDefault(segment.start(), List.of());
  }

  /** Passes the bytes of {@code [from, to)}, mapped, a segment at a time. Skips what is missing. */
  void read(long from, long to, ReplayTarget target) throws IOException {
    for (Segment segment : segments) {
      long first = Math.max(from, segment.start());
      long last = Math.min(to, segment.end());
      if (first < last) {
        try (FileChannel file = FileChannel.open(path().resolve(segment.fileName()));
            Arena arena = Arena.ofShared()) {
          target.replay(
              first,
              file.map(
                  FileChannel.MapMode.READ_ONLY, first - segment.start(), last - first, arena));
        }
      }
    }
  }

  /** When which part of it was written. */
  public BranchTimes times() {
    return new BranchTimes(this);
  }

  /** Appends the bytes of {@code [from, to)} to a file. */
  public void copy(long from, long to, FileChannel file) throws IOException {
    long pieceBytes = 8 << 20;
    // In pieces, so that only one is mapped at a time.
    for (long at = from; at < to; at += pieceBytes) {
      read(
          at,
          Math.min(to, at + pieceBytes),
          (start, bytes) -> {
            ByteBuffer piece = bytes.asByteBuffer();
            while (piece.hasRemaining()) {
              file.write(piece);
            }
          });
    }
  }
}
