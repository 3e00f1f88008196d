package dev.millrace.tools.backup.target;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.zstd.ByteSource;
import dev.millrace.tools.bucket.CatalogWriter;
import dev.millrace.tools.bucket.StoredFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Appends the replication stream to a backup in a bucket. The open segment grows in a local file.
 * New commands are uploaded periodically as small "tail" objects. The finished segment later
 * replaces those objects.
 *
 * <p>Owned by: one thread.
 */
final class BucketWriter extends BranchWriter {
  /** Starts the upload of a base snapshot. */
  @FunctionalInterface
  interface Bases {
    NewBase start(long offset, Predicate<StoredFile> adoption);
  }

  private final CatalogWriter catalog;
  private final UploadQueue queue;
  private final Spool spool;
  private final BucketSettings settings;
  private final Bases bases;
  private final List<TimeMark> marks = new ArrayList<>();
  private FileChannel segment;
  private long tailsEnd;
  private int marksInTails;
  private long tailMillis;
  private long baseOffset = -1;
  private long rolledBaseOffset = -1;
  private volatile long stored;

  BucketWriter(
      CatalogWriter catalog,
      UploadQueue queue,
      Spool spool,
      BucketSettings settings,
      long start,
      Bases bases)
      throws IOException {
    super(start, start, settings.clock());
    this.catalog = catalog;
    this.queue = queue;
    this.spool = spool;
    this.settings = settings;
    this.bases = bases;
    segment = spool.create();
    tailsEnd = start;
    stored = start;
  }

  @Override
  FileChannel segmentFile() {
    return segment;
  }

  /**
   * Appends the bytes, then blocks while too much data awaits upload. Throws if an upload fails
   * during that wait.
   */
  @Override
  public void append(byte[] bytes, int length) throws IOException {
    super.append(bytes, length);
    queue.shrinkTo(settings.spoolBytesMax());
  }

  /**
   * Queues an upload of the new data if the upload interval has passed. If other uploads are still
   * pending, the new data waits and becomes part of a later, larger upload.
   */
  @Override
  public void commit(List<TimeMark> newMarks) {
    marks.addAll(newMarks);
    long end = received();
    if ((end == tailsEnd && marks.size() == marksInTails)
        || !hasPassed(settings.uploadEvery(), tailMillis)
        || !queue.isEmpty()) {
      return;
    }
    ByteSource bytes = ByteSource.of(segment, tailsEnd - segmentStart());
    List<TimeMark> own = List.copyOf(marks.subList(marksInTails, marks.size()));
    queue.add(
        () -> {
          catalog.putTail(bytes, end, own);
          stored = end;
        },
        0);
    tailsEnd = end;
    marksInTails = marks.size();
    tailMillis = settings.clock().millis();
  }

  @Override
  void nextSegment() throws IOException {
    FileChannel next = spool.create();
    finishSegment();
    segment = next;
    rolledBaseOffset = received() == baseOffset ? baseOffset : rolledBaseOffset;
  }

  private void finishSegment() throws IOException {
    FileChannel file = segment;
    long end = received();
    List<TimeMark> all = List.copyOf(marks);
    if (end == segmentStart() && all.isEmpty()) {
      spool.release(file);
      return;
    }
    queue.add(
        () -> {
          catalog.putSegment(ByteSource.of(file, 0), end, all);
          stored = end;
          spool.release(file);
        },
        end - segmentStart());
    marks.clear();
    marksInTails = 0;
    tailsEnd = end;
  }

  @Override
  public long committed() {
    return stored;
  }

  @Override
  public boolean hasSegmentAt(long offset) {
    return offset == segmentStart()
        || offset == rolledBaseOffset
        || catalog.contents().catalog().branches().getLast().stream().stream()
            .anyMatch(file -> file.start() == offset || file.end() == offset);
  }

  @Override
  public NewBase newBase(long offset) {
    baseOffset = offset;
    rolledBaseOffset = hasSegmentAt(offset) ? offset : -1;
    return bases.start(
        offset,
        base -> {
          if (rolledBaseOffset != offset) {
            return false;
          }
          queue.add(() -> catalog.update(all -> all.withNewest(one -> one.withBase(base))), 0);
          return true;
        });
  }

  /** Finishes the open segment, so that the next writer finds only whole segments. */
  @Override
  public void close() throws IOException {
    finishSegment();
  }
}
