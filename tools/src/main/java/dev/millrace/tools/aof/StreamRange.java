package dev.millrace.tools.aof;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.offline.SegmentDecoder;
import dev.millrace.engine.offline.StreamChanges;
import dev.millrace.engine.offline.StreamWrites;
import dev.millrace.engine.recovery.RdbAux;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/** The commands of a {@link Branch} that lie entirely within the offsets {@code [from, to)}. */
public record StreamRange(Branch branch, long from, long to) {

  /** The number of segment bytes to memory-map or decompress at a time. */
  private static final long PIECE_BYTES = 8 << 20;

  /** Retention has deleted a segment before the reader got there. */
  public static final class OvertakenException extends NoSuchFileException {
    private static final long serialVersionUID = 1;

    public final long start;
    public final long end;

    OvertakenException(Branch.Segment segment) {
      super(segment.fileName());
      start = segment.start();
      end = segment.end();
    }
  }

  public boolean isEmpty() {
    return from >= to;
  }

  /** The {@link Branch#gaps} that overlap this range. */
  public List<OffsetRange> gaps() {
    return branch.gaps().stream()
        .filter(gap -> Math.max(from, gap.start()) < Math.min(to, gap.end()))
        .toList();
  }

  /** The parts of this range between its {@link #gaps}; none is empty. */
  public List<StreamRange> runs() {
    List<StreamRange> runs = new ArrayList<>();
    long start = from;
    for (OffsetRange gap : gaps()) {
      runs.add(new StreamRange(branch, start, gap.start()));
      start = gap.end();
    }
    runs.add(new StreamRange(branch, start, to));
    runs.removeIf(StreamRange::isEmpty);
    return runs;
  }

  /** Throws if any part of the range is missing, apart from its {@link #gaps}. */
  public void requireComplete() throws IOException {
    List<Branch.Segment> all = branch.segments();
    for (int i = 1; i < all.size(); i++) {
      if (Math.max(from, all.get(i - 1).end()) < Math.min(to, all.get(i).start())
          && !branch.joins(all.get(i - 1).end(), all.get(i).start())) {
        throw new IOException(
            branch.address() + " is incomplete: " + Branch.holeAfter(all.get(i - 1)));
      }
    }
  }

  public List<Branch.Segment> segments() {
    return branch.segments().stream()
        .filter(each -> !isEmpty() && each.end() > from && each.start() < to)
        .toList();
  }

  /**
   * Returns the offset at which decoding starts. This is the start of the range's first segment,
   * because a segment always starts at a command boundary.
   */
  public long start() {
    return segments().getFirst().start();
  }

  /**
   * Verifies and decodes the range, which must have no gap. Returns the number of the database that
   * is selected at the end of the range.
   *
   * @param progress receives the size of each chunk read
   */
  public int read(CommandTable commands, StreamWrites.Visitor visitor, LongConsumer progress)
      throws IOException {
    try (StreamWrites writes = new StreamWrites(commands, start(), from, visitor)) {
      read(writes, progress);
      return writes.database();
    }
  }

  /**
   * Verifies and decodes the range, which must have no gap. The visitor also gets the commands
   * between {@link #start} and {@link #from}.
   */
  public void readChanges(
      CommandTable commands, StreamChanges.Visitor visitor, LongConsumer progress)
      throws IOException {
    requireComplete();
    StreamChanges.FirstDatabase first =
        () -> {
          int database = databaseAtStart(commands, _ -> {});
          if (database == StreamWrites.UNKNOWN_DATABASE) {
            throw new IOException("the SELECT before it is no longer there");
          }
          return database;
        };
    if (!segments().isEmpty()) {
      try (StreamChanges changes = new StreamChanges(commands, start(), first, visitor)) {
        read(changes, progress);
      }
    }
  }

  private void read(SegmentDecoder decoder, LongConsumer progress) throws IOException {
    for (Branch.Segment segment : segments()) {
      if (decoder.isDone()) {
        return;
      }
      try (LiveFiles files = new LiveFiles()) {
        if (!files.tryHold(branch, segment)) {
          throw new OvertakenException(segment);
        }
        read(segment, decoder, progress);
      }
    }
  }

  private void read(Branch.Segment segment, SegmentDecoder writes, LongConsumer progress)
      throws IOException {
    long end = Math.min(to, segment.end());
    Background verification = branch.begin(() -> branch.verify(segment, end));
    try {
      // A piece begins with the command that the one before has cut short.
      for (long reached = segment.start(); reached < end; ) {
        long at = writes.offset();
        long pieceEnd = Math.min(end, reached + Math.max(PIECE_BYTES, reached - at));
        branch.read(segment, at, pieceEnd, (_, bytes) -> writes.decodeInPlace(bytes));
        progress.accept(pieceEnd - reached);
        reached = pieceEnd;
      }
      // Allow an incomplete command only at the end of the range, where a server may still be
      // writing.
      if (writes.offset() < end && end < to) {
        throw new EOFException("it ends inside a command");
      }
    } catch (IOException e) {
      throw new IOException(
          "cannot read %s of %s at offset %d: %s"
              .formatted(segment.fileName(), branch.address(), writes.offset(), FileErrors.of(e)),
          e);
    } finally {
      // A wrong checksum explains any other failure.
      verification.await();
    }
  }

  /**
   * Returns the database that is selected at {@link #start}. On a replica or in a backup, a segment
   * does not always begin with SELECT. This method therefore searches backwards for the last
   * SELECT. If it reaches a base snapshot first, it uses the database recorded there.
   */
  public int databaseAtStart(CommandTable commands, LongConsumer progress) throws IOException {
    try {
      return searchDatabase(commands, progress);
    } catch (NoSuchFileException deleted) {
      return StreamWrites.UNKNOWN_DATABASE;
    }
  }

  private int searchDatabase(CommandTable commands, LongConsumer progress) throws IOException {
    long at = start();
    for (Branch.Segment segment : branch.segments().reversed()) {
      if (segment.end() == at && segment.start() < at) {
        at = segment.start();
        int selected =
            new StreamRange(branch, at, segment.end()).read(commands, (_, _, _) -> {}, progress);
        if (selected != StreamWrites.UNKNOWN_DATABASE) {
          return selected;
        }
      }
      for (Branch.Base base : branch.bases()) {
        if (base.offset() == at) {
          try (LiveFiles files = new LiveFiles()) {
            files.hold(branch, List.of(base), List.of());
            return RdbAux.selectedDatabase(RdbAux.of(branch.fileOf(base), new Config()));
          }
        }
      }
    }
    return at == 0 ? 0 : StreamWrites.UNKNOWN_DATABASE;
  }
}
