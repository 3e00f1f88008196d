package dev.millrace.engine.consensus.member;

import java.util.concurrent.TimeUnit;

/**
 * Detects that this follower is getting on with a large write, of which its ACKs show nothing until
 * all of it is fsynced. The leader's ACK requests wait behind that write, so without a {@link
 * Message.Progress} the leader would take this follower for dead.
 *
 * <p>Only the oldest unconfirmed bytes count. Bytes that arrive while the disk has work to do say
 * nothing about that disk, and must not hide its stall.
 */
final class ProgressWatch {
  /**
   * Far more than the leader's own requests add up to. A follower that is late with less than this
   * would never hold a lease again, so it has to be dismissed.
   */
  private static final long LARGE_BYTES = 64 << 10;

  /** Less than the interval of the regular ticks, each of which is to take a sample. */
  private static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(80);

  /** What has moved since the last sample. */
  enum Step {
    NONE,
    /** Nothing, but a large write has begun to arrive, and is the next to be applied. */
    WAITING,
    RECEIVING,
    WRITING
  }

  private record Sample(long nanos, long received, long written, long durable) {}

  private final Host host;
  private Sample last = new Sample(0, -1, -1, -1);
  private Step step = Step.NONE;

  ProgressWatch(Host host) {
    this.host = host;
  }

  /** Whether this many unconfirmed bytes explain why a follower has not renewed its lease. */
  static boolean isLarge(long bytes) {
    return bytes >= LARGE_BYTES;
  }

  Step check(long now) {
    Sample before = last;
    if (now - before.nanos < SAMPLE_NANOS) {
      return Step.NONE;
    }
    long durable = host.durable();
    // A link that keeps breaking inside a value brings the same bytes again, which is no progress.
    long received = Math.max(host.received(), durable == before.durable ? before.received : -1);
    last = new Sample(now, received, host.written(), durable);
    step = stepSince(before);
    return step;
  }

  /** Whether a large write was about to be applied at the last sample. */
  boolean isLargeWriteNext() {
    return step == Step.WAITING || step == Step.RECEIVING;
  }

  private Step stepSince(Sample before) {
    // The leader learns of a new fsynced offset from the ACK.
    if (last.durable < 0
        || last.durable != before.durable
        || !isLarge(last.received - last.durable)) {
      return Step.NONE;
    }
    if (last.durable < host.end()) {
      return last.written > before.written ? Step.WRITING : Step.NONE;
    }
    return last.received > before.received ? Step.RECEIVING : Step.WAITING;
  }
}
