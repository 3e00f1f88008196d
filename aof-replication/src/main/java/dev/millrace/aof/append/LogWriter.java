package dev.millrace.aof.append;

import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.core.Tail;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.integrity.Checksums;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.backlog.ReplicationHistory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Appends to the open segment of an AOF, and starts new segments. The writer never waits for an
 * fsync or a ledger update; its {@link LogSyncer} performs those.
 *
 * <p>An operation that throws {@code DiskFullException} may be repeated; after any other failure
 * the writer must not be used.
 *
 * <p>Owned by: journal thread.
 */
final class LogWriter implements Tail.Writer {

  private final Catalog log;
  private final Tail tail;
  private final SegmentStore store;
  private final LogSyncer syncer;
  private final CRC32C checkpointCrc = new CRC32C();
  private Segment open;
  private SegmentFile file;
  private long written;
  private long checkpointed;
  private long barrierSegment = -1;
  private long barrierMisread;

  // The checksum of the open segment up to the last checkpoint.
  private int wholeCrc;

  /**
   * Creates a writer at the end of the AOF.
   *
   * @param wholeCrc the checksum of the open segment's existing content
   * @param rewriteSource the in-memory copy of the stream, from which bytes are written again after
   *     a failed fsync
   */
  private LogWriter(Catalog log, Tail tail, int wholeCrc, LogSyncer.RewriteSource rewriteSource)
      throws IOException {
    this.log = log;
    this.store = log.store();
    this.tail = tail;
    this.open = log.openSegment();
    this.wholeCrc = wholeCrc;
    this.written = log.writtenOffset();
    this.checkpointed = written;
    this.barrierMisread = log.stockBarrier().misread();
    this.file = store.open(open.name().fileName());
    this.syncer =
        new LogSyncer(
            log, tail, new LogSyncer.OpenFile(open, file), rewriteSource, this::stableWritten);
  }

  static LogWriter open(Catalog log, LogSyncer.RewriteSource rewriteSource) throws IOException {
    return log.beginAppending((tail, crc) -> new LogWriter(log, tail, crc, rewriteSource));
  }

  /** Records a change of replication ID at {@code offset}. */
  void changeHistory(long offset, ReplicationHistory history, JournalHealth health)
      throws IOException {
    tail.changeHistory(offset, history, health::runWithRetry);
  }

  /** The syncer that makes this writer's output durable. */
  LogSyncer syncer() {
    return syncer;
  }

  long written() {
    return written;
  }

  /** The length of the open segment. */
  long position() {
    return written - open.start();
  }

  /**
   * Marks the manifest if stock Redis would load wrong data from this AOF. The mark ({@code
   * StockBarrier}) makes Redis refuse to start. Call before each write.
   */
  void raiseBarrier() throws IOException {
    tail.finishStart();
    if (barrierSegment != open.start() || isBarrierStale()) {
      long misread = log.stockBarrier().misread();
      log.stockBarrier().raiseFor(open.start());
      barrierSegment = open.start();
      barrierMisread = misread;
    }
  }

  /**
   * Whether a segment has been flagged as unsafe for stock Redis since the last call to {@link
   * #raiseBarrier}. A segment is unsafe if Redis would replay it into the wrong database.
   */
  boolean isBarrierStale() {
    return barrierMisread != log.stockBarrier().misread();
  }

  /** Returns the written offset after waiting for any write in progress. Thread-safe. */
  private synchronized long stableWritten() {
    return written;
  }

  @Override
  public int writtenCrc() {
    return Checksums.combine(wholeCrc, (int) checkpointCrc.getValue(), written - checkpointed);
  }

  /** Writes all remaining bytes. They then survive a process crash and are visible to readers. */
  synchronized void write(ByteBuffer bytes) throws IOException {
    // If another program deleted the empty segment file, FileChecks has created a new one. Open the
    // new file, because our handle still points to the deleted one. If the new file is gone too,
    // keep the old handle; the AOF is repaired later.
    if (written == open.start() && open.isRecreated() && store.exists(open.fileName())) {
      file = store.open(open.fileName());
      syncer.reopened(new LogSyncer.OpenFile(open, file));
    }
    int first = bytes.position();
    int end = bytes.limit();
    file.write(bytes, written - open.start());
    // Update the checksum only after success, because a disk-full write is retried with the same
    // bytes.
    checkpointCrc.update(bytes.position(first));
    written += end - first;
    tail.publishWritten(written);
  }

  long bytesSinceCheckpoint() {
    return written - checkpointed;
  }

  /**
   * Queues a ledger checkpoint at the written offset, which must be a command boundary outside a
   * transaction.
   */
  void checkpoint(int selectedDb) {
    if (written == checkpointed) {
      return;
    }
    long segment = open.start();
    long from = checkpointed;
    long to = written;
    long millis = log.nowMillis();
    int crc = (int) checkpointCrc.getValue();
    syncer.queueRecord(durable ->
        new LedgerRecord.Checkpoint(
            segment, from, to, Math.min(durable, to), millis, selectedDb, crc));
    wholeCrc = writtenCrc();
    checkpointed = written;
    checkpointCrc.reset();
    open.checkpoint(written, wholeCrc);
  }

  /**
   * Seals the open segment and continues in a new one, without waiting for an fsync. The {@link
   * LogSyncer} later fsyncs the old segment, and only then adds the new one to the manifest.
   */
  void roll(int selectedDb) throws IOException {
    if (open.start() == written) {
      return;
    }
    Segment next = new Segment(new SegmentName(written));
    String name = next.name().fileName();
    // The file already exists if an earlier attempt failed midway on a full disk.
    SegmentFile nextFile = store.exists(name) ? store.open(name) : store.create(name);
    checkpoint(selectedDb);
    open.seal(written, wholeCrc, log.nowMillis(), log.environment().monotonicMillis());
    tail.addSegment(next);
    syncer.rolled(wholeCrc, new LogSyncer.OpenFile(next, nextFile));
    file = nextFile;
    open = next;
    wholeCrc = 0;
  }

  /** Requests a final checkpoint, fsync and clean-stop record. */
  void finish(int selectedDb) {
    checkpoint(selectedDb);
    syncer.stop();
  }
}
