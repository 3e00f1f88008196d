package dev.millrace.aof.transfer;

import java.util.concurrent.atomic.AtomicLong;

/** The negotiated format and byte counts of one compressed link. Any thread. */
public final class LinkCompression {
  /** How the RDB of a full sync is encoded on a compressed link. */
  public enum BaseFormat {
    /**
     * Uncompressed. Used for a replica that needs the RDB's length up front. The length of a
     * compressed RDB would not be known in advance.
     */
    PLAIN,
    /**
     * The whole RDB is one zstd frame, because Valkey cannot read an RDB that has several frames.
     */
    ONE_FRAME,
    /**
     * A series of zstd frames, as for the replication stream. The replica verifies each frame on
     * arrival.
     */
    FRAMES
  }

  private final BaseFormat baseFormat;
  private final ReplicationCounters totals;
  private final AtomicLong plainBytes = new AtomicLong();
  private final AtomicLong sentBytes = new AtomicLong();

  public LinkCompression(BaseFormat baseFormat, ReplicationCounters totals) {
    this.baseFormat = baseFormat;
    this.totals = totals;
  }

  public BaseFormat baseFormat() {
    return baseFormat;
  }

  public void count(long plain, long sent) {
    plainBytes.addAndGet(plain);
    sentBytes.addAndGet(sent);
    totals.compressed(plain, sent);
  }

  /** Like {@link #count}, for frames that were already compressed on disk. */
  void countStored(long plain, long sent) {
    count(plain, sent);
    totals.sentStoredFrames(sent);
  }

  /** The compression fields that are appended to the replica's line in INFO. */
  public String infoFields() {
    return ",compression=zstd,plain_bytes=" + plainBytes + ",sent_bytes=" + sentBytes;
  }
}
