package dev.millrace.tools.aof;

import dev.millrace.aof.LogOptions;
import dev.millrace.aof.ReplayTarget;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.backlog.ReplicationId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;

/**
 * A read-only view of one history as of the time it was opened: a server's AOF, or the part of a
 * backup between two divergence points. A server or backup may be writing concurrently. Subclasses
 * provide the storage.
 *
 * <p>Owned by: one thread.
 */
public abstract class Branch {
  /** The name of the directory that a server looks for. */
  public static final String DIRECTORY = "appendonlydir";

  /** Where a branch stores its checksums and timestamps. */
  public enum Kind {
    /** In a ledger, if at all: a server's AOF, or a backup of an earlier release. */
    AOF,

    /** An index for each file or object. */
    BACKUP
  }

  /**
   * A segment.
   *
   * @param end where its usable bytes end
   * @param problem why it is incomplete; empty if it is not
   */
  public record Segment(long start, long end, String problem) {
    public String fileName() {
      return new SegmentName(start).fileName();
    }
  }

  /**
   * A base.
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
  abstract String shard();

  /** Where the branch stores its checksums and timestamps. */
  public abstract Kind kind();

  /** The branch number, which increases with each new branch; 0 without indexes. */
  public abstract long identity();

  /** The offset where this branch's own writes start. Earlier bytes duplicate a previous branch. */
  public abstract long ownFrom();

  /** The segments, oldest first. */
  public abstract List<Segment> segments();

  /** The bases, oldest first. */
  public abstract List<Base> bases();

  /** The replication IDs, keyed by the offset at which each took effect. */
  public abstract NavigableMap<Long, ReplicationId> ids();

  /** Why the branch is known to continue beyond {@link #end}; empty if it is not. */
  public abstract String missingEnd();

  /** When files were last added; a fallback if there are no time marks. */
  public abstract long modifiedMillis() throws IOException;

  /** Its time marks, in order. */
  abstract List<BranchTimes.Page> timePages() throws IOException;

  /** Reads a base, and throws if it is missing or corrupt. */
  public abstract void verify(Base base) throws IOException;

  /** Compares a segment with its checksums, as far as they cover the bytes before {@code upTo}. */
  public abstract void verify(Segment segment, long upTo) throws IOException;

  /** A local file with the base's content. */
  public abstract Path fileOf(Base base) throws IOException;

  /** Passes the bytes of {@code [from, to)} of one segment, mapped, in one call. */
  abstract void read(Segment segment, long from, long to, ReplayTarget target) throws IOException;

  /** Creates a file with the base's content. */
  void copy(Base base, Path target) throws IOException {
    Files.copy(fileOf(base), target);
  }

  /** The source server's {@code appenddirname}. */
  String directoryName() {
    return DIRECTORY;
  }

  /** The source server's {@code appendfilename}. */
  String logName() {
    return LogOptions.DEFAULTS.name();
  }

  /** Non-fatal warnings for the user. */
  public List<String> notes() {
    return List.of();
  }

  /** The offsets of the commands that a power cut may have corrupted, as far as it was verified. */
  List<Long> doubts() {
    return List.of();
  }

  /** Whether its stream begins with an empty dataset, and needs no base. */
  boolean startsEmpty() {
    return false;
  }

  /** The first offset that can be restored. */
  public long start() {
    return startsEmpty() ? 0 : bases().isEmpty() ? end() : bases().getFirst().offset();
  }

  /** The last offset that can be restored. */
  public long end() {
    return segments().isEmpty() ? 0 : segments().getLast().end();
  }

  /** The files that are known to be missing or incomplete, without reading the stream. */
  public List<String> problems() {
    List<String> problems = new ArrayList<>();
    if (bases().isEmpty() && !startsEmpty()) {
      problems.add("the base (base-*.rdb) or its first segment is missing");
    }
    List<Segment> segments = segments();
    for (int i = 1; i < segments.size(); i++) {
      if (segments.get(i).start() > start()
          && segments.get(i - 1).end() != segments.get(i).start()) {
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

  /** Passes the bytes of {@code [from, to)}, mapped, a segment at a time. Skips what is missing. */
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
