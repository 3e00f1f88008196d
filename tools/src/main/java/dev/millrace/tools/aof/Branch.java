package dev.millrace.tools.aof;

import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.read.ReplayTarget;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.snapshot.RdbReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * A read-only view of one linear replication history: a server's AOF, or the part of a backup
 * between two divergence points. The view is fixed when it is opened, although a server or backup
 * may still be writing. Subclasses provide the storage.
 *
 * <p>Owned by: one thread.
 */
public abstract class Branch {
  /** The default name of a server's AOF directory. */
  public static final String DIRECTORY = "appendonlydir";

  /** The storage format, which determines where checksums and timestamps are kept. */
  public enum Kind {
    /**
     * A server's AOF, or a backup written by an earlier release. Its checksums and timestamps, if
     * any, are in the {@code ledger} directory next to the segments.
     */
    AOF,

    /** A backup, with checksums and timestamps in an index for each file or object. */
    BACKUP
  }

  /**
   * One file of the replication stream.
   *
   * @param end the offset at which its usable bytes end
   * @param problem why the segment is incomplete; empty if it is complete
   */
  public record Segment(long start, long end, String problem) {
    public String fileName() {
      return new SegmentName(start).fileName();
    }
  }

  /**
   * A base snapshot (RDB).
   *
   * @param millis when it was stored
   */
  public record Base(long offset, long bytes, long millis) {
    public String fileName() {
      return new BaseName(offset).fileName();
    }
  }

  Branch() {}

  /** The branch's path or URL, for messages. */
  public abstract String address();

  /** The name of the enclosing directory or prefix, which is the shard name in a cluster backup. */
  public abstract String shard();

  /** The storage format: a server's AOF or an indexed backup. */
  public abstract Kind kind();

  /**
   * Identifies this branch within its backup: the Unix milliseconds of its creation, raised if
   * necessary so that newer branches have greater numbers. It is 0 for a branch without backup
   * index files, such as a server's AOF.
   */
  public abstract long identity();

  /**
   * The offset at which this branch diverged from the previous branch. Before this offset, both
   * branches have the same bytes.
   */
  public abstract long divergenceOffset();

  /** Of a later branch: whether it began with a full sync, so that it has no divergence point. */
  public boolean beganWithFullSync() {
    return divergenceOffset() == 0;
  }

  /** Of a later branch: the offset from which its stream takes the place of the previous one's. */
  public long resumedAt() {
    return beganWithFullSync() ? start() : divergenceOffset();
  }

  /** The segments, oldest first. */
  public abstract List<Segment> segments();

  /**
   * The parts of the stream that a replica has missed and not fetched, oldest first. They are not
   * corruption. An empty one of the {@link #segments} lies at the start of each.
   */
  public List<OffsetRange> gaps() {
    return List.of();
  }

  /** The newest of the {@link #gaps} that begins before an offset, or null. */
  public @Nullable OffsetRange gapBefore(long offset) {
    return gaps().reversed().stream().filter(gap -> gap.start() < offset).findFirst().orElse(null);
  }

  /** Whether one segment ends where the next begins, or at a gap that leads there. */
  public boolean joins(long end, long nextStart) {
    return end == nextStart
        || gaps().stream().anyMatch(gap -> gap.start() == end && gap.end() == nextStart);
  }

  /** The first offset from this one on that has a base, and no gap since that base. */
  public long restorableFrom(long offset) {
    OffsetRange gap = gapBefore(offset);
    return Math.max(offset, gap == null ? start() : baseAfter(gap));
  }

  private long baseAfter(OffsetRange gap) {
    return bases().stream()
        .mapToLong(Base::offset)
        .filter(offset -> offset >= gap.end())
        .findFirst()
        .orElse(gap.end());
  }

  /** Names one of the {@link #gaps} and its cause, for a message. */
  public static String describe(OffsetRange gap) {
    return "offsets %d to %d are a gap: this replica loaded its master's base first, and has not fetched them"
        .formatted(gap.start(), gap.end());
  }

  /** The error for a time or an offset in a gap, or between a gap and the next base. */
  public IOException inGap(String wanted, OffsetRange gap) {
    boolean isStartRestorable = restorableFrom(gap.start()) == gap.start();
    return new IOException(
        "%s needs writes that %s lacks, because %s. Wait until its INFO shows repl_skip_state:none, use the master's AOF or a backup, or choose %san offset from %d on"
            .formatted(
                wanted,
                address(),
                describe(gap),
                isStartRestorable ? "offset " + gap.start() + " or " : "",
                baseAfter(gap)));
  }

  /** The bases, oldest first. */
  public abstract List<Base> bases();

  /** The replication IDs, keyed by the offset at which each took effect. */
  public abstract NavigableMap<Long, ReplicationId> ids();

  /** Describes data that is known to be missing after {@link #end}; empty if nothing is missing. */
  public abstract String missingEnd();

  /** When files were last added. Used as a fallback if the writes have no timestamps. */
  public abstract long modifiedMillis() throws IOException;

  /** Returns the write timestamps in order, as lazily loaded pages. */
  abstract List<BranchTimes.Page> timePages() throws IOException;

  /** Reads a base, and throws if it is missing or corrupt. */
  public abstract void verify(Base base) throws IOException;

  /** Verifies the segment's checksums that cover bytes before offset {@code upTo}. */
  public abstract void verify(Segment segment, long upTo) throws IOException;

  /** Begins a call of {@code verify}, on another thread if the storage allows that. */
  public Background begin(Background.Task verification) throws IOException {
    verification.run();
    return Background.DONE;
  }

  /** A local file with the base's content. */
  public abstract Path fileOf(Base base) throws IOException;

  /** A local file that begins as the base does, at least up to its first key. */
  Path headOf(Base base) throws IOException {
    return fileOf(base);
  }

  /** The aux fields at the start of a base. */
  public Map<String, String> auxFields(Base base) throws IOException {
    try (FileChannel file = FileChannel.open(headOf(base));
        RdbReader reader = new RdbReader(file, 1, false)) {
      return reader.readHeader();
    }
  }

  /**
   * Memory-maps the range {@code [from, to)} of one segment and passes it to the target in one
   * call.
   */
  abstract void read(Segment segment, long from, long to, ReplayTarget target) throws IOException;

  /** Creates a file with the base's content. */
  public void copy(Base base, Path target) throws IOException {
    Files.copy(fileOf(base), target);
  }

  /** The source server's {@code appenddirname}. */
  public String directoryName() {
    return DIRECTORY;
  }

  /** The source server's {@code appendfilename}. */
  public String logName() {
    return LogOptions.DEFAULTS.name();
  }

  /** Non-fatal warnings for the user. */
  public List<String> warnings() {
    return List.of();
  }

  /**
   * The offsets of commands that a power failure may have corrupted, as found by verification so
   * far.
   */
  public List<Long> suspectOffsets() {
    return List.of();
  }

  /** Whether the stream is known to start from an empty dataset, so that no base is needed. */
  boolean startsEmpty() {
    return false;
  }

  /** Takes the operator's word that the dataset was empty at offset 0. */
  void assumeEmptyStart() {}

  /** Whether a restore has a base or an empty dataset to begin with. */
  public boolean isRestorable() {
    return startsEmpty() || !bases().isEmpty();
  }

  /** Explains why nothing before {@link #start} can be restored, and names the setting. */
  String startCause() {
    return "The backup began there, or --keep-for or --keep-size has pruned what was older";
  }

  /** The oldest restorable time and offset, for a message. */
  public String describeStart() throws IOException {
    TimeMark first = times().first();
    return "offset "
        + start()
        + " ("
        + (first == null ? "time unknown" : Moment.of(first.millis()))
        + ")";
  }

  /** The error for a time or an offset before {@link #start}. */
  IOException tooEarly(String wanted) throws IOException {
    return new IOException(
        isRestorable()
            ? "%s is before the oldest restorable point of %s, %s. %s"
                .formatted(wanted, address(), describeStart(), startCause())
            : address()
                + " is incomplete: its base is missing"
                + (kind() == Kind.AOF ? ". " + startCause() : ""));
  }

  /** The first offset that can be restored. */
  public long start() {
    return startsEmpty() ? 0 : bases().isEmpty() ? end() : bases().getFirst().offset();
  }

  /** The last offset that can be restored. */
  public long end() {
    return segments().isEmpty() ? 0 : segments().getLast().end();
  }

  /** Describes missing or incomplete files, using only metadata. */
  public List<String> problems() {
    List<String> problems = new ArrayList<>();
    if (!isRestorable()) {
      problems.add("the base (base-*.rdb) or its first segment is missing");
    }
    List<Segment> segments = segments();
    for (int i = 1; i < segments.size(); i++) {
      if (segments.get(i).start() > start()
          && !joins(segments.get(i - 1).end(), segments.get(i).start())) {
        problems.add(holeAfter(segments.get(i - 1)));
      }
    }
    if (!missingEnd().isEmpty()) {
      problems.add(missingEnd());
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

  /**
   * Passes the range {@code [from, to)} to the target, one memory-mapped segment at a time. Skips
   * missing data.
   */
  public void read(long from, long to, ReplayTarget target) throws IOException {
    for (Segment segment : segments()) {
      long first = Math.max(from, segment.start());
      long last = Math.min(to, segment.end());
      if (first < last) {
        read(segment, first, last, target);
      }
    }
  }

  /** The mapping between this branch's offsets and times. */
  public BranchTimes times() throws IOException {
    return new BranchTimes(this, timePages());
  }

  /** Appends the bytes of {@code [from, to)} to a file. */
  public void copy(long from, long to, WritableByteChannel file) throws IOException {
    long pieceBytes = 8 << 20;
    // Copy in chunks, to limit how much is memory-mapped at a time.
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
