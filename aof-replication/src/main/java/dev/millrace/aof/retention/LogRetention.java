package dev.millrace.aof.retention;

import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.FinishedBase;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.ledger.RetentionLimit;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets replicas and change stream readers keep AOF files from being deleted, and reports how close
 * retention is to its limits. {@link Retention} has the rules for deletion.
 *
 * <p>Threads: any.
 */
public final class LogRetention {
  private final Catalog log;
  private final Retirement retirement;
  private volatile SpareFiles spareFiles = SpareFiles.NONE;
  private volatile long idsBeganAt;
  private volatile long roomBytes = Long.MAX_VALUE;
  // The offset at which the stream would have used up roomBytes.
  private volatile long fullOffset = Long.MAX_VALUE;

  public LogRetention(Catalog log) {
    this.log = log;
    this.retirement = log.isInMemory() ? new MemoryRetirement(log) : new DiskRetirement(log);
  }

  /** Takes up an AOF that a start has found. Does I/O. */
  public void resume(long firstKnownOffset) throws IOException {
    idsBeganAt = firstKnownOffset;
    baseClaims().restore();
    // Delete old segments now only if disk space is low. We do not know yet which segments the
    // replicas need, so pretend that a replica needs all of them.
    claim(List.of(Claim.connectedAt(0)));
    retire();
    claim(List.of());
  }

  /** Applies retention, and returns once the files are deleted. Not for a thread of the journal. */
  public void retire() throws IOException {
    newPass().complete();
  }

  public RetentionPass newPass() {
    return new RetentionPass(log, this, retirement, 0);
  }

  /** Installs a base, and deletes the files that it has made unnecessary. */
  public void adopt(FinishedBase base) throws IOException {
    boolean isOpen =
        log.edit(edit -> {
          edit.adoptBase(base);
          retirement.retireSurplusBases(edit);
        });
    if (!isOpen) {
      throw new IOException("the AOF is closed");
    }
    retire();
  }

  /**
   * The limit for which retention would delete a segment before the first one, or null. The files
   * before a gap are older and go first, but their base may also extend the automatic size.
   */
  public @Nullable RetentionLimit limitAgainst(Segment older, long freeBytes) {
    List<Segment> former = log.formerSegments();
    if (!former.isEmpty()
        && reasonAgainst(former.subList(0, former.size() - 1), older, freeBytes) == null) {
      return null;
    }
    Retention.Reason reason = reasonAgainst(List.of(), older, freeBytes);
    return reason == null ? null : reason.limit();
  }

  /** Whatever lies between the segments counts at its full length. */
  private Retention.@Nullable Reason reasonAgainst(
      List<Segment> former, Segment older, long freeBytes) {
    Segment[] all =
        Stream.of(former, List.of(older), Arrays.asList(log.segments()))
            .flatMap(List::stream)
            .toArray(Segment[]::new);
    return retirement.reason(all, log.writtenOffset(), freeBytes);
  }

  /** Records {@link #roomBytes}, with the written offset at which the free space was read. */
  void roomMeasured(long bytes, long offset) {
    roomBytes = bytes;
    fullOffset = offset + bytes;
  }

  /**
   * Returns how much disk space would be free if the AOF kept only the files that a restart needs.
   * The value is updated at each retention check.
   */
  public long roomBytes() {
    return roomBytes;
  }

  /**
   * What is left of {@link #roomBytes} once the stream is written up to {@code end}; negative if it
   * does not fit.
   */
  public long roomBytesAt(long end) {
    return fullOffset - end;
  }

  /** Approximately how many bytes of segments the volume can keep for replicas and readers. */
  public long claimableBytes() {
    return Retention.volumeLimit(log.bases(), log.writtenOffset(), roomBytes);
  }

  /** Whether {@link #keepFor} keeps the AOF for a reader of the change stream. */
  public boolean isFollowed() {
    return retirement.followedFrom != Long.MAX_VALUE;
  }

  /** Approximately how many bytes on disk retention keeps, given the size and disk space limits. */
  public long retentionBytes() {
    List<BaseInfo> all = log.bases();
    return Math.min(
        Retention.sizeLimit(all, log.options()),
        Retention.volumeLimit(all, log.writtenOffset(), roomBytes));
  }

  /**
   * Approximately how much of the replication stream the size and disk space limits keep, if it
   * compresses as well as what is on disk now.
   */
  public long streamBytes() {
    long written = log.writtenOffset();
    List<BaseInfo> all = log.bases();
    long storable =
        Math.min(
            Retention.segmentsLimit(all, log.options()),
            Retention.volumeLimit(all, written, roomBytes));
    long first = firstOffset();
    long stored = log.index().storedBytes(first, written);
    return stored == 0 ? storable : (long) ((double) storable * (written - first) / stored);
  }

  /** The start of the first segment after any gap, even if that is corrupt. Takes constant time. */
  public long firstOffset() {
    return log.segments()[0].start();
  }

  /** The size of {@code aof-retention-size auto}, whether or not that is in force. */
  public long autoBytes() {
    return Retention.autoSize(log.bases(), log.options());
  }

  /**
   * How far two bases may be apart at this write rate, without shortening the restorable period.
   */
  public long baseIntervalBytesMax(long bytesPerSecond) {
    return RestoreBases.intervalBytesMax(log.bases(), log.options(), bytesPerSecond);
  }

  /**
   * The lowest offset from which a replica can resume. After a restore, the AOF also holds writes
   * whose replication IDs the server does not know.
   */
  public long resumableFrom() {
    return Math.max(log.held().start(), idsBeganAt);
  }

  public void idsBeganAt(long offset) {
    idsBeganAt = offset;
  }

  /**
   * The offset at which this AOF was created, for example by a full sync, or to which fetched
   * segments have extended it. No limit is to blame for the lack of earlier offsets.
   */
  public long beganAt() {
    return log.formerSegments().isEmpty() ? log.beganAt() : firstOffset();
  }

  /** The retention limit that caused the last segment deletion; initially the size limit. */
  public RetentionLimit lastLimit() {
    for (Segment segment : log.segments()) {
      if (segment.isBad()) {
        return RetentionLimit.BAD_SEGMENT;
      }
    }
    return retirement.lastLimit;
  }

  /**
   * Returns the bytes and time left before retention deletes {@code offset}, given that the stream
   * ends at {@code end}.
   *
   * @return null if the offset is not on disk
   */
  public @Nullable Headroom headroom(long offset, long end) {
    return retirement.headroom(offset, end, roomBytes);
  }

  /**
   * Returns how much more can be written before retention deletes data that a replica still needs.
   * The {@link Claim} gives the replica's offset.
   */
  public @Nullable Headroom headroom(Claim claim, long end) {
    return retirement.headroom(claim, end, roomBytes);
  }

  /**
   * Retains the AOF from {@code offset} on for change stream (CDC) readers. Overrides the size and
   * time limits of retention, but not the disk space limit.
   *
   * @param offset {@link Long#MAX_VALUE} when no reader needs the AOF any more
   */
  public void keepFor(long offset) {
    retirement.followedFrom = offset;
  }

  /** Replaces the list of replica offsets. Segments that those replicas need are kept. */
  public void claim(List<Claim> claims) {
    retirement.claims = claims;
  }

  /**
   * Sets the lowest offset of an absent replica that can still resume, with or without a {@link
   * Claim}. Fetched segments are kept for it: see {@link Retention#isWithinPeakSize}.
   *
   * @param offset {@link Long#MAX_VALUE} if there is none
   */
  public void absentFrom(long offset) {
    retirement.absentFrom = offset;
  }

  /** The reservations that keep base snapshots on disk while replicas receive them. */
  public BaseClaims baseClaims() {
    return retirement.baseClaims;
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
      RetentionPass pass = new RetentionPass(log, this, retirement, bytes);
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

  public long deleteSpareFile() {
    return log.isInMemory() ? 0 : spareFiles.deleteOne(log.store().directory());
  }
}
