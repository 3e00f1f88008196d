package dev.millrace.engine.replication.transfer;

import java.util.concurrent.atomic.AtomicLong;

/** What was negotiated for one compressed link, and how many bytes it has carried. Any thread. */
public final class LinkCompression {
  /** How a base is sent on the link. */
  public enum BaseFormat {
    /** The replica must be told the length first, which compression would not know yet. */
    PLAIN,
    /** Valkey reads no second frame. */
    ONE_FRAME,
    /** Frames like those of the stream, each verified when it arrives. */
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

  /** The same for frames that were stored compressed. */
  void countStored(long plain, long sent) {
    count(plain, sent);
    totals.sentStoredFrames(sent);
  }

  /** The end of the replica's line in INFO. */
  public String infoFields() {
    return ",compression=zstd,plain_bytes=" + plainBytes + ",sent_bytes=" + sentBytes;
  }
}
