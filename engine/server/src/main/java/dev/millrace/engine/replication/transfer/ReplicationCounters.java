package dev.millrace.engine.replication.transfer;

import java.util.concurrent.atomic.LongAdder;

/**
 * What was sent to replicas, from where, and what came from a master; counted by event loops,
 * transfer threads and the link's thread alike.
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

  /** Bytes of bases sent in full syncs. */
  public long baseBytes() {
    return baseBytes.sum();
  }

  /** What the three above came to on the network, after any compression. */
  public long outputBytes() {
    return outputBytes.sum();
  }

  /** The part of {@link #outputBytes} that no event loop has counted. */
  public long sendfileBytes() {
    return sendfileBytes.sum();
  }

  /** Bytes for compressed links, before compression. */
  public long compressedPlainBytes() {
    return compressedPlainBytes.sum();
  }

  /** Bytes for compressed links, after compression. */
  public long compressedSentBytes() {
    return compressedSentBytes.sum();
  }

  /** The part of {@link #compressedSentBytes} that was stored compressed. */
  public long storedFrameBytes() {
    return storedFrameBytes.sum();
  }

  /** Bytes of the stream and of datasets that came from a master. */
  public long receivedBytes() {
    return receivedBytes.sum();
  }

  /** How often a replica fed from memory fell behind and went on from files. */
  public long demotions() {
    return demotions.sum();
  }

  /** How often a replica was sent the rest of a base. */
  public long resumedBases() {
    return resumedBases.sum();
  }

  /** Transfers from files that ended, well or not. */
  public long transfers() {
    return transfers.sum();
  }

  /** Time spent in them. */
  public long transferNanos() {
    return transferNanos.sum();
  }

  /** CONFIG RESETSTAT. */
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
