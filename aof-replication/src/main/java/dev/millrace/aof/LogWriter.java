package dev.millrace.aof;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Writes the open segment of a log: bytes, checkpoints, seal, and the step to the next one. Every
 * operation that throws {@link DiskFullException} may be tried again, once that is written anew
 * which {@link #isDoubtful} speaks of; after any other failure the writer must not be used.
 *
 * <p>Owned by: journal thread.
 */
final class LogWriter {
  /** A checkpoint is noted after this many bytes at the latest. */
  static final long CHECKPOINT_BYTES = 4L << 20;

  private final SegmentedLog log;
  private final SegmentStore store;
  private final Ledger ledger;
  private final CRC32C checkpointCrc = new CRC32C();
  private Segment open;
  private SegmentFile file;
  private long written;
  private long checkpointed;
  // Of the open segment up to there.
  private int wholeCrc;
  // A force has failed: what was written since the last good one may be gone from the system's
  // memory without having reached the disk, and the next force would not say so.
  private boolean doubtful;

  /**
   * Goes on where the log ends.
   *
   * @param wholeCrc the checksum over what the open segment holds already
   */
  LogWriter(SegmentedLog log, Segment open, int wholeCrc) throws IOException {
    this.log = log;
    this.store = log.store();
    this.ledger = log.ledger();
    this.open = open;
    this.wholeCrc = wholeCrc;
    this.written = log.writtenOffset();
    this.checkpointed = written;
    this.file = store.open(open.name().fileName());
  }

  long written() {
    return written;
  }

  /** The checksum over all that the open segment holds. */
  int writtenCrc() {
    return JoinedCrc.of(wholeCrc, (int) checkpointCrc.getValue(), written - checkpointed);
  }

  /** Writes all remaining bytes; from then on they can be read by anyone. */
  void write(ByteBuffer bytes) throws IOException {
    int first = bytes.position();
    int end = bytes.limit();
    Check.that(!open.isSealed(), "a sealed segment is never written");
    file.write(bytes, written - open.start());
    // Only after the write: one that found the disk full is repeated with the same bytes.
    checkpointCrc.update(bytes.position(first));
    written += end - first;
    log.publishWritten(written);
  }

  /** Forces what was written. After a failure all of it must be {@link #rewrite written anew}. */
  void sync() throws IOException {
    if (log.durableOffset() < written) {
      Check.that(!doubtful, "what a force has failed for is written anew before the next");
      doubtful = true;
      file.sync();
      doubtful = false;
      log.publishDurable(written);
    }
  }

  /** Whether a force has failed for what lies between the durable and the written offset. */
  boolean isDoubtful() {
    return doubtful;
  }

  /** Writes bytes again that the open segment was given at {@code offset} before. */
  void rewrite(ByteBuffer bytes, long offset) throws IOException {
    Check.that(
        offset >= log.durableOffset(), "only what is not durable is written anew", offset, written);
    file.write(bytes, offset - open.start());
  }

  /** All that was in doubt has been written anew, so that a force says again how it fares. */
  void rewritten() {
    doubtful = false;
  }

  long bytesSinceCheckpoint() {
    return written - checkpointed;
  }

  /** Notes in the ledger what was written so far, which ends at a command boundary. */
  void checkpoint(int selectedDb) {
    if (written == checkpointed) {
      return;
    }
    ledger.append(
        new LedgerRecord.Checkpoint(
            open.start(),
            checkpointed,
            written,
            log.durableOffset(),
            log.nowMillis(),
            selectedDb,
            (int) checkpointCrc.getValue()));
    wholeCrc = writtenCrc();
    checkpointed = written;
    checkpointCrc.reset();
  }

  /**
   * Seals the open segment and begins the next where it ends.
   *
   * <pre>
   * 1. force the bytes                crash: an ordinary end of the log
   * 2. note the seal in the ledger,   crash: the start finds the last segment sealed and begins the
   *    forced where it has room              next itself; without the note it goes on there
   * 3. create the next segment        crash: an empty segment that the manifest does not list; the
   *                                          start lists it
   * 4. force the directory            crash: the same
   * 5. replace the manifest           crash: the start finds the new segment, empty
   * 6. note the roll in the ledger    crash: the note is missing and not missed
   * </pre>
   */
  void roll(int selectedDb) throws IOException {
    if (open.start() == written) {
      return;
    }
    if (!open.isSealed()) {
      sync();
      checkpoint(selectedDb);
      long now = log.nowMillis();
      ledger.append(new LedgerRecord.Sealed(open.start(), written, now, wholeCrc));
      ledger.syncWhereThereIsRoom();
      open.seal(written, wholeCrc, now);
    }
    SegmentName name = new SegmentName(written);
    // It exists when an earlier attempt found the disk full after this step.
    SegmentFile next =
        store.exists(name.fileName()) ? store.open(name.fileName()) : store.create(name.fileName());
    Segment segment = new Segment(name);
    try {
      store.syncDirectory();
      log.begin(segment);
    } catch (IOException e) {
      next.close();
      throw e;
    }
    ledger.append(new LedgerRecord.Rolled(name.startOffset(), log.nowMillis()));
    file.close();
    file = next;
    open = segment;
    wholeCrc = 0;
  }

  /** Forces and notes everything, so that the next start finds a log in order. */
  void finish(int selectedDb) throws IOException {
    sync();
    checkpoint(selectedDb);
    ledger.append(new LedgerRecord.StoppedCleanly(written, log.nowMillis()));
    ledger.syncWhereThereIsRoom();
    file.close();
  }

  /** Closes the file and leaves everything as it is. */
  void abandon() {
    try {
      file.close();
    } catch (IOException e) {
      // What the file holds past the durable offset is in doubt already.
      SegmentedLog.LOGGER.warn("Error closing {}: {}", file.name(), e.toString());
    }
  }
}
