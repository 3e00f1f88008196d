package dev.millrace.aof.transfer;

import java.util.concurrent.atomic.LongAdder;

/**
 * Replication traffic counters: bytes sent to replicas (from the backlog, the AOF or snapshots),
 * and bytes received from a master. Updated by event loops, transfer threads and the master-link
 * thread.
 */
public final class ReplicationCounters {
  private final LongAdder backlogBytes = new LongAdder();
  private final LongAdder logBytes = new LongAdder();
  private final LongAdder baseBytes = new LongAdder();
  private final LongAdder outputBytes = new LongAdder();
  private final LongAdder sendfileBytes = new LongAdder();
  private final LongAdder compressedPlainBytes = new LongAdder();
  private final LongAdder compressedSentBytes = new LongAdder();
  private final LongAdder storedFrameBytes = new LongAdder();
  private final LongAdder receivedBytes = new LongAdder();
  private final LongAdder demotions = new LongAdder();
  private final LongAdder resumedBases = new LongAdder();
  private final LongAdder transfers = new LongAdder();
  private final LongAdder transferNanos = new LongAdder();

  public void sentFromBacklog(long bytes) {
    backlogBytes.add(bytes);
  }

  void sentFromLog(long bytes) {
    logBytes.add(bytes);
  }

  void sentFromBase(long bytes) {
    baseBytes.add(bytes);
  }

  public void wrote(long bytes) {
    outputBytes.add(bytes);
  }

  void wroteBySendfile(long bytes) {
    sendfileBytes.add(bytes);
  }

  void compressed(long plainBytes, long sentBytes) {
    compressedPlainBytes.add(plainBytes);
    compressedSentBytes.add(sentBytes);
  }

  void sentStoredFrames(long bytes) {
    storedFrameBytes.add(bytes);
  }

  public void received(long bytes) {
    receivedBytes.add(bytes);
  }

  public void resumedBase() {
    resumedBases.increment();
  }

  public void demoted() {
    demotions.increment();
  }

  void transferred(long nanos) {
    transfers.increment();
    transferNanos.add(nanos);
  }

  /** Stream bytes sent from memory. */
  public long backlogBytes() {
    return backlogBytes.sum();
  }

  /** Stream bytes sent from segment files. */
  public long logBytes() {
    return logBytes.sum();
  }

  /** RDB bytes sent in full syncs. */
  public long baseBytes() {
    return baseBytes.sum();
  }

  /** The network bytes sent from the backlog, segments and bases, after any compression. */
  public long outputBytes() {
    return outputBytes.sum();
  }

  /** The part of {@link #outputBytes} sent by sendfile, which the event loops do not count. */
  public long sendfileBytes() {
    return sendfileBytes.sum();
  }

  /** The uncompressed size of all data sent to replicas that use compression. */
  public long compressedPlainBytes() {
    return compressedPlainBytes.sum();
  }

  /** The compressed size of all data sent to replicas that use compression. */
  public long compressedSentBytes() {
    return compressedSentBytes.sum();
  }

  /** The part of {@link #compressedSentBytes} that was already compressed on disk. */
  public long storedFrameBytes() {
    return storedFrameBytes.sum();
  }

  /** Stream and RDB bytes received from a master. */
  public long receivedBytes() {
    return receivedBytes.sum();
  }

  /** How often a replica fell behind the backlog and switched to segment files. */
  public long demotions() {
    return demotions.sum();
  }

  /** The number of resumed base transfers. */
  public long resumedBases() {
    return resumedBases.sum();
  }

  /** The number of finished file transfers, successful or not. */
  public long transfers() {
    return transfers.sum();
  }

  /** The total duration of all finished file transfers. */
  public long transferNanos() {
    return transferNanos.sum();
  }

  /** Resets the counters, for CONFIG RESETSTAT. */
  public void reset() {
    backlogBytes.reset();
    logBytes.reset();
    baseBytes.reset();
    outputBytes.reset();
    sendfileBytes.reset();
    compressedPlainBytes.reset();
    compressedSentBytes.reset();
    storedFrameBytes.reset();
    receivedBytes.reset();
    demotions.reset();
    resumedBases.reset();
    transfers.reset();
    transferNanos.reset();
  }
}
