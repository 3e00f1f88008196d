package dev.millrace.aof.core;

import dev.millrace.aof.files.DiskStep;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.backlog.Check;
import dev.millrace.backlog.ReplicationHistory;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The growing end of an AOF: its offsets, and the changes that only its one writer makes. {@code
 * durable <= written} always holds, and a segment begins where the last one ends (law L2).
 *
 * <p>Owned by: the journal's threads, from {@link Catalog#beginAppending} on.
 */
public final class Tail {
  /** The one writer of an AOF. */
  public interface Writer {
    /** The checksum of the whole open segment. */
    int writtenCrc();
  }

  /** Creates the writer. */
  @FunctionalInterface
  public interface Opener<W extends Writer> {
    /** Receives the checksum of what the open segment already holds. */
    W open(Tail tail, int openCrc) throws IOException;
  }

  /** Runs a step until it succeeds, or gives up by throwing. */
  @FunctionalInterface
  public interface Retrying {
    void run(DiskStep step) throws IOException;
  }

  /** A batch of segments is reported as durable at its end, so it must be short (law L7). */
  public static final int BATCH_SEGMENTS_MAX = 4;

  private final Catalog catalog;
  private final ReentrantLock structure;
  private final Condition changed;
  private final HeldSegments segments;
  private final ManifestFile manifest;

  // Guarded by structure. The start of the newest segment that has been added to the manifest.
  private long listedUpTo;
  private @Nullable Writer writer;
  // Checksum of the open segment, saved for the next writer. Stale while a writer is open.
  private int openCrc;

  // Written by the journal's threads, read by all.
  private volatile ReplicationHistory history;
  private volatile long written;
  private volatile long durable;

  Tail(
      Catalog catalog,
      ReentrantLock structure,
      HeldSegments segments,
      ManifestFile manifest,
      RecoveredLog found) {
    this.catalog = catalog;
    this.structure = structure;
    this.changed = structure.newCondition();
    this.segments = segments;
    this.manifest = manifest;
    this.history = found.recovery().history();
    reset(found);
  }

  /** Moves to the end of an AOF whose segments are already listed. */
  void reset(RecoveredLog found) {
    history = found.recovery().history();
    openCrc = (int) found.openCrc().getValue();
    written = found.recovery().end();
    durable = written;
    listedUpTo = segments.open().start();
  }

  ReplicationHistory history() {
    return history;
  }

  long written() {
    return written;
  }

  long durable() {
    return durable;
  }

  <W extends Writer> W begin(Opener<W> opener) throws IOException {
    structure.lock();
    try {
      Check.that(writer == null && !catalog.isClosed(), "a log has one journal");
      W opened = opener.open(this, openCrc);
      writer = opened;
      return opened;
    } finally {
      structure.unlock();
    }
  }

  /**
   * Records that the journal has closed its writer, and wakes the threads that wait for a new
   * segment.
   */
  void end() {
    structure.lock();
    try {
      if (writer != null) {
        openCrc = writer.writtenCrc();
      }
      writer = null;
      changed.signalAll();
    } finally {
      structure.unlock();
    }
  }

  void requireNoWriter() {
    Check.that(writer == null, "the journal is still at work");
  }

  public void publishWritten(long offset) {
    written = offset;
  }

  public void publishDurable(long offset) {
    Check.that(offset <= written, "durable past written: found %d, expected %d", offset, written);
    durable = offset;
  }

  /**
   * Makes a new open segment visible to readers. The file must already exist. Called by the journal
   * thread, without the lock.
   */
  public void addSegment(Segment segment) {
    Check.that(
        segment.start() == written,
        "a gap before a segment: found %d, expected %d",
        segment.start(),
        written);
    segments.add(segment);
  }

  /** Adds new segments to the manifest. All but the last must be durable. */
  public void addToManifest(List<SegmentName> added) throws IOException {
    structure.lock();
    try {
      manifest.addSegments(added);
      listedUpTo = added.getLast().startOffset();
      changed.signalAll();
    } finally {
      structure.unlock();
    }
  }

  /** Records a change of replication ID at {@code offset}. */
  public void changeHistory(long offset, ReplicationHistory newHistory, Retrying retrying)
      throws IOException {
    Ledger ledger = catalog.ledger();
    LedgerRecord change = new LedgerRecord.HistoryChanged(offset, catalog.nowMillis(), newHistory);
    // Twice, because a corrupt last record cannot be told from one that a crash has torn.
    ledger.append(change);
    ledger.append(change);
    // Fsync the new replication ID before the next write. Otherwise, after a crash, that write
    // could appear to belong to the old ID. This is unsafe, because a server started from a copy of
    // this AOF may have written different data under the old ID (law L5).
    retrying.run(ledger::sync);
    history = newHistory;
  }

  /** Runs the startup steps that were deferred because the disk was full. */
  public void finishStart() throws IOException {
    if (!manifest.hasLateSteps()) {
      return;
    }
    structure.lock();
    try {
      manifest.finishLateSteps();
    } finally {
      structure.unlock();
    }
  }

  Segment[] listedSegments() {
    return Arrays.stream(segments.all())
        .filter(s -> s.start() <= listedUpTo)
        .toArray(Segment[]::new);
  }

  /** Waits until the manifest can list a segment at the offset. Releases the lock meanwhile. */
  void awaitSegmentAt(long offset) throws IOException {
    while (Arrays.stream(listedSegments()).noneMatch(s -> s.start() == offset)) {
      if (catalog.isClosed() || writer == null || offset < segments.all()[0].start()) {
        throw new IOException(
            "no segment starts at offset " + offset + ", and none will be created");
      }
      try {
        catalog.environment().await(changed, TimeUnit.SECONDS.toNanos(1));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while waiting for a segment");
      }
    }
  }
}
