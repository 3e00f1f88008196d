package dev.millrace.aof;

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
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes durable what a {@link LogWriter} has written: fsyncs, seals, ledger records, the manifest.
 * The writer only leaves requests here and goes on. {@link #complete} serves all that have gathered
 * in one cycle, so a slow disk makes cycles larger, not more numerous.
 *
 * <pre>
 * 1. fsync each segment that has ended,     crash: segments that the manifest does not list; the
 *    then the open one if requested                start keeps them as far as they continue the AOF
 *                                                  without a gap ({@link ProvisionalSegments})
 * 2. fsync the directory                    crash: the same, but all of them are there
 * 3. append checkpoints and seals to the    crash: the same; without a seal, the start computes it
 *    ledger, and fsync it
 * 4. list the new segments in the manifest  crash: an ordinary AOF
 * 5. advance the durable offset
 * </pre>
 *
 * <p>Steps 2 and 4, and the fsync of step 3, are needed only after a roll. The ledger never claims
 * more than is durable (L2), and the manifest never lists a segment after an incomplete one.
 *
 * <p>Threads: requests come from the journal thread; {@link #complete} and {@link #close} run on
 * one thread at a time. The monitor guards the requests and is never held during I/O.
 */
final class LogSyncer {
  private static final int REWRITE_BYTES_MAX = 8 << 20;

  /** A segment and the file through which it is written. */
  record OpenFile(Segment segment, SegmentFile file) {}

  /** The stream in memory. */
  @FunctionalInterface
  interface Original {
    /** Opens it at an offset; null when it is no longer held. */
    @Nullable BacklogReader openReader(long offset);
  }

  /** What has been requested since the last cycle began. */
  private static final class Requests {
    final List<OpenFile> ended = new ArrayList<>();
    final List<SegmentName> begun = new ArrayList<>();

    /** Ledger records in order, each made from the offset that is durable by then. */
    final List<LongFunction<LedgerRecord>> notes = new ArrayList<>();

    final List<DurableListener> waiting = new ArrayList<>();

    /** The offset to fsync up to. The journal asks between two units, so it is the end of one. */
    long fsyncUpTo;

    boolean stop;
  }

  private final SegmentedLog log;
  private final Original original;
  private final LongSupplier writtenAtRest;

  // Guarded by this.
  private Requests requests = new Requests();
  private OpenFile open;
  private final ArrayDeque<OpenFile> unclosed = new ArrayDeque<>();

  // What is left of the cycle under way, after a step has found the disk full.
  private final ArrayDeque<DiskStep> steps = new ArrayDeque<>();

  // An fsync has failed. The kernel may have dropped the pages, and another fsync would succeed
  // without them.
  private boolean doubtful;

  private volatile DurableListener listener = offset -> {};

  LogSyncer(SegmentedLog log, OpenFile open, Original original, LongSupplier writtenAtRest) {
    this.log = log;
    this.open = open;
    this.original = original;
    this.writtenAtRest = writtenAtRest;
    unclosed.add(open);
  }

  /** Sets what is called, by the thread of {@link #complete}, whenever the durable offset moves. */
  void onDurable(DurableListener durable) {
    listener = durable;
  }

  /** Requests an fsync of all that is written. */
  synchronized void fsync() {
    requests.fsyncUpTo = log.writtenOffset();
  }

  /** The same, and {@code waiting} is called once when it is done. */
  synchronized void fsync(DurableListener waiting) {
    fsync();
    requests.waiting.add(waiting);
  }

  /** Requests a ledger record. */
  synchronized void note(LongFunction<LedgerRecord> record) {
    requests.notes.add(record);
  }

  /** The open segment has been sealed in memory with this checksum, and {@code next} follows it. */
  synchronized void rolled(int crc, OpenFile next) {
    Segment ended = open.segment();
    long end = next.segment().start();
    long millis = ended.sealedMillis();
    requests.ended.add(open);
    requests.begun.add(next.segment().name());
    requests.notes.add(durable -> new LedgerRecord.Sealed(ended.start(), end, millis, crc));
    requests.notes.add(durable -> new LedgerRecord.Rolled(end, millis));
    open = next;
    unclosed.add(next);
  }

  /** The open segment is still empty, and continues in another file. */
  void reopened(OpenFile next) throws IOException {
    OpenFile former;
    synchronized (this) {
      former = unclosed.removeLast();
      open = next;
      unclosed.add(next);
    }
    former.file().close();
  }

  /** Requests the last cycle: nothing more will be written. */
  synchronized void stop() {
    fsync();
    requests.stop = true;
    requests.notes.add(durable -> new LedgerRecord.StoppedCleanly(durable, log.nowMillis()));
  }

  /** How many segments have ended and are not durable yet. */
  synchronized int endedSegments() {
    return unclosed.size() - 1;
  }

  /** How many ledger records and listeners wait for the next cycle. */
  synchronized int waitingRequests() {
    return requests.notes.size() + requests.waiting.size();
  }

  /**
   * Serves everything that has been requested so far.
   *
   * @throws DiskFullException when a step finds no space; the next call continues with that step.
   *     After any other failure only {@link #close} may follow.
   */
  void complete() throws IOException {
    runSteps();
    planCycle();
    runSteps();
  }

  private void runSteps() throws IOException {
    while (!steps.isEmpty()) {
      steps.getFirst().run();
      steps.removeFirst();
    }
  }

  private synchronized void planCycle() {
    Requests cycle = requests;
    requests = new Requests();
    OpenFile last = open;
    long start = Math.max(last.segment().start(), log.durableOffset());
    long end = Math.max(start, cycle.fsyncUpTo);
    boolean rolled = !cycle.ended.isEmpty();
    for (OpenFile ended : cycle.ended) {
      long endOfSegment = ended.segment().end(end);
      steps.add(() -> fsync(ended, endOfSegment));
      if (ended.equals(cycle.ended.getFirst())) {
        // The manifest lists this one already.
        steps.add(() -> publish(endOfSegment));
      }
    }
    if (end > start) {
      steps.add(() -> fsync(last, end));
    }
    if (rolled) {
      steps.add(log.store()::syncDirectory);
    }
    steps.add(() -> cycle.notes.forEach(note -> log.ledger().append(note.apply(end))));
    if (rolled || cycle.stop) {
      steps.add(log.ledger()::syncWhereThereIsRoom);
    }
    if (rolled) {
      steps.add(() -> log.list(cycle.begun));
      cycle.ended.forEach(ended -> steps.add(this::closeOldest));
    }
    steps.add(() -> publish(end));
    steps.add(() -> cycle.waiting.forEach(waiting -> waiting.durable(end)));
    if (rolled) {
      steps.add(log::retire);
    }
  }

  private void fsync(OpenFile target, long end) throws IOException {
    if (end <= log.durableOffset()) {
      return;
    }
    if (doubtful) {
      rewrite(target.segment());
    }
    doubtful = true;
    log.fsyncs().time(target.file()::sync);
    doubtful = false;
  }

  /**
   * Writes the bytes again that a failed fsync may have lost. A crash meanwhile leaves what any
   * crash leaves, because they are the same bytes and no client was told that they are durable.
   *
   * @throws IOException also when memory no longer holds them, which ends the journal
   */
  private void rewrite(Segment segment) throws IOException {
    long from = Math.max(segment.start(), log.durableOffset());
    // A write that was under way during the fsync is in doubt too.
    long to = segment.end(writtenAtRest.getAsLong());
    try (BacklogReader reader = original.openReader(from);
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
      log.publishDurable(offset);
      listener.durable(offset);
    }
  }

  private void closeOldest() throws IOException {
    OpenFile ended = takeOldest();
    ended.file().close();
    ended.segment().stamp(log.store().stamp(ended.segment().fileName()));
  }

  private synchronized OpenFile takeOldest() {
    return unclosed.removeFirst();
  }

  /** Closes the files, and leaves undone what is not done. */
  void close() {
    while (endedSegments() >= 0) {
      SegmentFile file = takeOldest().file();
      try {
        file.close();
      } catch (IOException e) {
        // What the file holds beyond the durable offset is in doubt already.
        SegmentedLog.LOGGER.warn("Error closing {}: {}", file.name(), e.toString());
      }
    }
  }
}
