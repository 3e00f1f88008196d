package dev.millrace.aof;

import dev.millrace.aof.retention.BaseClaims;
import dev.millrace.aof.retention.Claim;
import dev.millrace.aof.retention.Headroom;
import dev.millrace.aof.retention.RetentionLimit;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lets replicas and change stream readers keep AOF files from being deleted, and reports how close
 * retention is to its limits. {@link Retention} has the rules for deletion.
 *
 * <p>Threads: any.
 */
public final class LogRetention {
  private final SegmentedLog log;
  private final HeldSegments segments;
  private final HeldBases bases;
  private volatile SpareFiles spareFiles = SpareFiles.NONE;
  private volatile long idsBeganAt;

  LogRetention(SegmentedLog log, HeldSegments segments, HeldBases bases) {
    this.log = log;
    this.segments = segments;
    this.bases = bases;
  }

  /**
   * Returns how much disk space would be free if the AOF kept only the files that a restart needs.
   * The value is updated at each retention check.
   */
  public long roomBytes() {
    return segments.roomBytes();
  }

  /**
   * What is left of {@link #roomBytes} once the stream is written up to {@code end}; negative if it
   * does not fit.
   */
  public long roomBytesAt(long end) {
    return segments.fullOffset() - end;
  }

  /** Approximately how many bytes on disk retention keeps, given the size and disk space limits. */
  public long retentionBytes() {
    return segments.retentionBytes(log.writtenOffset(), log.options());
  }

  /**
   * Approximately how much of the replication stream the size and disk space limits keep, if it
   * compresses as well as what is on disk now.
   */
  public long streamBytes() {
    return segments.streamBytes(log.writtenOffset(), log.options());
  }

  /** The start of the oldest segment, even if that is corrupt. Takes constant time. */
  public long firstOffset() {
    return segments.all()[0].start();
  }

  /** The size of {@code aof-retention-size auto}, whether or not that is in force. */
  public long autoBytes() {
    return Retention.autoSize(bases.all(), log.options());
  }

  /**
   * How far two bases may be apart at this write rate, without shortening the restorable period.
   */
  public long baseIntervalBytesMax(long bytesPerSecond) {
    return RestoreBases.intervalBytesMax(bases.all(), log.options(), bytesPerSecond);
  }

  /**
   * The lowest offset from which a replica can resume. After a restore, the AOF also holds writes
   * whose replication IDs the server does not know.
   */
  public long resumableFrom() {
    return Math.max(log.held().start(), idsBeganAt);
  }

  void idsBeganAt(long offset) {
    idsBeganAt = offset;
  }

  /**
   * The offset at which this AOF was created, for example by a full sync, or to which a {@link
   * SegmentImport} has extended it. No limit is to blame for the lack of earlier offsets.
   */
  public long beganAt() {
    return bases.beganAt();
  }

  long fetchedUpTo() {
    return bases.fetchedUpTo();
  }

  /** The retention limit that caused the last segment deletion; initially the size limit. */
  public RetentionLimit lastLimit() {
    return segments.lastLimit();
  }

  /**
   * Returns the bytes and time left before retention deletes {@code offset}, given that the stream
   * ends at {@code end}.
   *
   * @return null if the offset is not on disk
   */
  public @Nullable Headroom headroom(long offset, long end) {
    return segments.headroom(offset, end, log.options());
  }

  /**
   * Returns how much more can be written before retention deletes data that a replica still needs.
   * The {@link Claim} gives the replica's offset.
   */
  public @Nullable Headroom headroom(Claim claim, long end) {
    return segments.headroom(claim, end, log.options());
  }

  /**
   * Retains the AOF from {@code offset} on for change stream (CDC) readers. Overrides the size and
   * time limits of retention, but not the disk space limit.
   *
   * @param offset {@link Long#MAX_VALUE} when no reader needs the AOF any more
   */
  public void keepFor(long offset) {
    segments.keepFor(offset);
  }

  /** Replaces the list of replica offsets. Segments that those replicas need are kept. */
  public void claim(List<Claim> claims) {
    segments.claim(claims);
  }

  /**
   * Sets the lowest offset of an absent replica that can still resume, with or without a {@link
   * Claim}. Fetched segments are kept for it: see {@link Retention#isWithinPeakSize}.
   *
   * @param offset {@link Long#MAX_VALUE} if there is none
   */
  public void absentFrom(long offset) {
    segments.absentFrom(offset);
  }

  /** The reservations that keep base snapshots on disk while replicas receive them. */
  public BaseClaims baseClaims() {
    return bases.claims();
  }

  /** Sets the files that are deleted for space once no optional history is left. */
  public void spareFiles(SpareFiles files) {
    spareFiles = files;
  }

  /** The free space on the AOF's volume. Does I/O. */
  public long freeBytes() throws IOException {
    return log.store().usableBytes();
  }

  /**
   * Deletes optional history and then {@link SpareFiles}, until this much space is free. Does I/O.
   *
   * @return whether that succeeded
   */
  public boolean makeRoom(long bytes) throws IOException {
    if (freeBytes() < bytes && !log.isInMemory()) {
      RetentionPass pass = log.newRetentionPass(bytes);
      pass.complete();
      // Count the deleted bytes, because some file systems report freed space with a delay.
      long missing = bytes - pass.roomBytes();
      while (missing > 0 && !log.isClosed()) {
        long freed = deleteSpareFile();
        missing = freed == 0 ? 0 : missing - freed;
      }
    }
    return freeBytes() >= bytes;
  }

  long deleteSpareFile() {
    return log.isInMemory() ? 0 : spareFiles.deleteOne(log.directory());
  }
}
