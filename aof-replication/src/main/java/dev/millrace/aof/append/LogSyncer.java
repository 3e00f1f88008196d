package dev.millrace.aof.append;

import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.core.Tail;
import dev.millrace.aof.files.DiskStep;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.backlog.BacklogReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a {@link LogWriter}'s output durable. The writer queues requests without waiting. One sync
 * cycle handles all pending requests, in batches of up to {@value Tail#BATCH_SEGMENTS_MAX}
 * segments. A batch has these steps:
 *
 * <pre>
 * 1. If there are new segments, fsync the one before them, and then the directory.
 * 2. Fsync each further finished segment. Then fsync the open segment, if requested.
 * 3. Append the queued records to the ledger. If there are new segments, fsync the ledger.
 * 4. Add any new segments to the manifest.
 * 5. Advance the durable offset.
 * </pre>
 *
 * <p>In this order, the ledger never records bytes as durable before they are (law L2). Also, the
 * manifest lists a segment only after the previous one is complete.
 *
 * <p>A crash before step 4 can leave segments that the manifest does not list. Recovery keeps those
 * that continue the AOF without a gap ({@code ProvisionalSegments}), and recomputes any missing
 * segment checksums. So a segment survives a power failure from step 2 on.
 *
 * <p>Threads: requests come from the journal thread; the steps and {@link #close} run on one thread
 * at a time. The monitor guards the requests and is never held during I/O.
 */
final class LogSyncer {
  private static final Logger LOG = LoggerFactory.getLogger(LogSyncer.class);

  private static final int REWRITE_BYTES_MAX = 8 << 20;

  /** A finished segment goes to the disk in up to so many pieces, which show its progress. */
  private static final int PIECES = 16;

  /** A smaller piece is not worth its round trip to the disk. */
  private static final long PIECE_BYTES_MIN = 2 << 20;

  /** A segment and the file through which it is written. */
  record OpenFile(Segment segment, SegmentFile file) {}

  /** The in-memory copy of the stream, used to rewrite data after a failed fsync. */
  @FunctionalInterface
  interface RewriteSource {
    /** Opens a reader at {@code offset}; returns null if the offset has been trimmed. */
    @Nullable BacklogReader openReader(long offset);
  }

  /** The requests of one batch. */
  private static final class Requests {
    final List<OpenFile> ended = new ArrayList<>();
    final List<SegmentName> begun = new ArrayList<>();

    /**
     * The ledger records to append, in order. Each is queued as a function, because a record may
     * include the durable offset, which is known only after the fsync.
     */
    final List<LongFunction<LedgerRecord>> records = new ArrayList<>();

    final List<DurableListener> waiting = new ArrayList<>();

    /** The offset to fsync up to; always a command or transaction boundary. */
    long fsyncUpTo;

    /** The offset to fsync up to without reporting it as durable; it may be inside a command. */
    long flushUpTo;

    boolean stop;

    int size() {
      return records.size() + waiting.size();
    }
  }

  /** A batch that takes no more requests, and the segment that was open at its end. */
  private record Batch(Requests requests, OpenFile last) {}

  private final Catalog log;
  private final Tail tail;
  private final RewriteSource rewriteSource;
  private final LongSupplier stableWritten;
  private final AtomicInteger unsyncedSegments = new AtomicInteger();

  // Guarded by this.
  private Requests requests = new Requests();
  private final List<Batch> batches = new ArrayList<>();
  private OpenFile open;
  private final ArrayDeque<OpenFile> unclosed = new ArrayDeque<>();

  // Remaining steps of the current cycle, resumed after a disk-full error.
  private final ArrayDeque<DiskStep> steps = new ArrayDeque<>();

  // True after a failed fsync, in which case the bytes are rewritten before the next fsync. The
  // kernel may have dropped the dirty pages, so a plain retry could report success without writing
  // them.
  private boolean fsyncFailed;

  /** The part of the oldest unsynced segment that the disk has taken, from 0 to 1. */
  private volatile double writtenBack;

  private volatile long stepStartedNanos;
  private volatile DurableListener listener = offset -> {};

  LogSyncer(
      Catalog log,
      Tail tail,
      OpenFile open,
      RewriteSource rewriteSource,
      LongSupplier stableWritten) {
    this.log = log;
    this.tail = tail;
    this.open = open;
    this.rewriteSource = rewriteSource;
    this.stableWritten = stableWritten;
    unclosed.add(open);
    stepStartedNanos = log.environment().nanoTime();
  }

  /** Sets the listener that a cycle calls whenever the durable offset advances. */
  void onDurable(DurableListener durable) {
    listener = durable;
  }

  /** Requests an fsync up to the written offset. */
  synchronized void fsync() {
    requests.fsyncUpTo = log.writtenOffset();
  }

  /** Requests an fsync. The listener is called once, after that fsync. */
  synchronized void fsync(DurableListener waiting) {
    fsync();
    requests.waiting.add(waiting);
  }

  /** Requests an fsync up to the written offset that does not advance the durable offset. */
  synchronized void flush() {
    requests.flushUpTo = log.writtenOffset();
  }

  /** Queues a record to be appended to the ledger. */
  synchronized void queueRecord(LongFunction<LedgerRecord> record) {
    requests.records.add(record);
  }

  /**
   * Queues the switch to a new segment. The finished segment has checksum {@code crc}, and {@code
   * next} becomes the open segment.
   */
  synchronized void rolled(int crc, OpenFile next) {
    Segment ended = open.segment();
    long end = next.segment().start();
    long millis = ended.sealedMillis();
    requests.ended.add(open);
    unsyncedSegments.incrementAndGet();
    requests.begun.add(next.segment().name());
    requests.records.add(durable -> new LedgerRecord.Sealed(ended.start(), end, millis, crc));
    requests.records.add(durable -> new LedgerRecord.Rolled(end, millis));
    open = next;
    unclosed.add(next);
    if (requests.ended.size() == Tail.BATCH_SEGMENTS_MAX) {
      endBatch();
    }
  }

  private synchronized void endBatch() {
    batches.add(new Batch(requests, open));
    requests = new Requests();
  }

  /** Replaces the file handle of the open segment, whose empty file was deleted and recreated. */
  void reopened(OpenFile next) throws IOException {
    OpenFile former;
    synchronized (this) {
      former = unclosed.removeLast();
      open = next;
      unclosed.add(next);
    }
    former.file().close();
  }

  /** Requests the final fsync and the clean-shutdown record. Nothing more may be written. */
  synchronized void stop() {
    fsync();
    requests.stop = true;
    requests.records.add(durable -> new LedgerRecord.StoppedCleanly(durable, log.nowMillis()));
  }

  /** The number of finished segments that are not fsynced yet. */
  int unsyncedSegments() {
    return unsyncedSegments.get();
  }

  /** The same number, without the part of the oldest one that the disk has taken. */
  double lagSegments() {
    return unsyncedSegments.get() - writtenBack;
  }

  /** The time since the latest step began. */
  long stepNanos() {
    long started = stepStartedNanos;
    return log.environment().nanoTime() - started;
  }

  /** How many ledger records and listeners are queued for the next cycle. */
  synchronized int waitingRequests() {
    int count = requests.size();
    for (int i = 0; i < batches.size(); i++) {
      count += batches.get(i).requests.size();
    }
    return count;
  }

  /**
   * Performs the cycle's next step. After any failure other than a full disk, only {@link #close}
   * may be called.
   *
   * @throws DiskFullException if a step runs out of disk space; the next call repeats that step
   */
  void runStep() throws IOException {
    stepStartedNanos = log.environment().nanoTime();
    steps.getFirst().run();
    steps.removeFirst();
  }

  /** Whether a cycle has been planned and is not complete. */
  boolean hasSteps() {
    return !steps.isEmpty();
  }

  /** Begins a cycle for all pending requests. The previous one must be complete. */
  synchronized void planCycle() {
    endBatch();
    batches.forEach(batch -> plan(batch.requests, batch.last));
    batches.clear();
  }

  private void plan(Requests batch, OpenFile last) {
    long start = Math.max(last.segment().start(), log.durableOffset());
    long end = Math.max(start, batch.fsyncUpTo);
    boolean rolled = !batch.ended.isEmpty();
    for (OpenFile ended : batch.ended) {
      long endOfSegment = ended.segment().end(end);
      planWriteBack(ended);
      steps.add(() -> {
        fsync(ended, endOfSegment);
        writtenBack = 0;
        unsyncedSegments.decrementAndGet();
      });
      steps.add(this::closeOldest);
      if (ended.equals(batch.ended.getFirst())) {
        // A segment counts as durable when it is both fsynced and listed in the manifest. Of the
        // segments in this batch, only the first is listed already, so report only that one now.
        steps.add(() -> publish(endOfSegment));
        steps.add(log.store()::syncDirectory);
      }
    }
    long flushEnd = Math.max(end, batch.flushUpTo);
    if (flushEnd > start) {
      if (rolled) {
        // On a slow disk, this segment is finished too when its turn comes.
        planWriteBack(last);
      }
      steps.add(() -> fsync(last, flushEnd));
    }
    if (batch.stop) {
      // A gap before the record of a clean stop counts as corruption, not as a power failure.
      steps.add(log.ledger()::syncUnlessDiskFull);
    }
    steps.add(() -> batch.records.forEach(record -> log.ledger().append(record.apply(end))));
    if (rolled || batch.stop) {
      steps.add(log.ledger()::syncUnlessDiskFull);
    }
    if (rolled) {
      steps.add(() -> tail.addToManifest(batch.begun));
    }
    steps.add(() -> publish(end));
    steps.add(() -> batch.waiting.forEach(waiting -> waiting.durable(end)));
  }

  private void planWriteBack(OpenFile target) {
    for (int i = 0; i < PIECES - 1; i++) {
      int piece = i;
      steps.add(() -> writeBack(target, piece));
    }
  }

  private void writeBack(OpenFile target, int piece) {
    Segment segment = target.segment();
    long bytes = segment.isSealed() ? segment.content().bytes() : 0;
    long pieceBytes = Math.max(PIECE_BYTES_MIN, bytes / PIECES);
    if ((piece + 1) * pieceBytes < bytes) {
      target.file().writeBack(piece * pieceBytes, (piece + 1) * pieceBytes);
      writtenBack = Math.max(writtenBack, (double) (piece + 1) * pieceBytes / bytes);
    }
  }

  private void fsync(OpenFile target, long end) throws IOException {
    if (end <= log.durableOffset()) {
      return;
    }
    if (fsyncFailed) {
      rewrite(target.segment());
    }
    fsyncFailed = true;
    log.fsyncs().time(target.file()::sync);
    fsyncFailed = false;
  }

  /**
   * Writes the bytes past the durable offset again, because a failed fsync may have lost them.
   * Overwriting is safe even in a crash: the content is the same, and it was never reported as
   * durable.
   *
   * @throws IOException on an I/O error or if the bytes are no longer in memory; the journal then
   *     fails
   */
  private void rewrite(Segment segment) throws IOException {
    long from = Math.max(segment.start(), log.durableOffset());
    // Rewrite everything written so far. The journal kept appending during the failed fsync, and
    // those bytes may have been lost too.
    long to = segment.end(stableWritten.getAsLong());
    try (BacklogReader reader = rewriteSource.openReader(from);
        SegmentFile file = log.store().open(segment.name().fileName())) {
      for (long at = from; at < to; ) {
        ByteBuffer bytes = reader == null ? null : reader.peek(REWRITE_BYTES_MAX, to);
        if (reader == null || bytes == null) {
          throw new IOException(
              "fsync failed for the data from offset "
                  + from
                  + " on, and that data is no longer in memory");
        }
        int count = bytes.remaining();
        file.write(bytes, at - segment.start());
        reader.advance(count);
        at += count;
      }
    }
  }

  private void publish(long offset) {
    if (offset > log.durableOffset()) {
      tail.publishDurable(offset);
      listener.durable(offset);
    }
  }

  private void closeOldest() throws IOException {
    OpenFile ended = takeOldest();
    ended.file().close();
    ended.segment().stamp(log.store().stamp(ended.segment().fileName()));
  }

  private synchronized boolean hasUnclosed() {
    return !unclosed.isEmpty();
  }

  private synchronized OpenFile takeOldest() {
    return unclosed.removeFirst();
  }

  /** Closes the files and drops pending requests. */
  void close() {
    while (hasUnclosed()) {
      SegmentFile file = takeOldest().file();
      try {
        file.close();
      } catch (IOException e) {
        // A warning is enough: a failed close can lose only data that was never reported as
        // durable.
        LOG.warn("Error closing {}: {}", file.name(), e.toString());
      }
    }
  }
}
