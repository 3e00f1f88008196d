package dev.millrace.aof.transfer;

import dev.millrace.aof.directory.StoredFrames;
import dev.millrace.aof.read.SegmentPiece;
import dev.millrace.aof.read.SegmentSource;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.BacklogReader;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends the replication stream from AOF segments, one step at a time. Bytes that are stored as the
 * link needs them, compressed or not, leave by sendfile.
 *
 * <p>Owned by: the thread that has the transfer's turn.
 */
final class StreamTransfer {
  /** The wait for a write to the AOF, or for its commit. */
  static final Wait FOR_JOURNAL = new Wait.Time(TimeUnit.MILLISECONDS.toNanos(1));

  private final SegmentSource source;
  private final TransferSocket socket;
  private final @Nullable TransferEncoder encoder;
  private final TransferTarget target;
  private final ReplicationCounters counters;

  /** Stored frames of which the socket has taken only {@link #framesSentBytes}. */
  private @Nullable StoredFrames frames;

  private long framesSentBytes;

  StreamTransfer(
      SegmentSource source,
      TransferSocket socket,
      @Nullable TransferEncoder encoder,
      TransferTarget target,
      ReplicationCounters counters) {
    this.source = source;
    this.socket = socket;
    this.encoder = encoder;
    this.target = target;
    this.counters = counters;
  }

  long offset() {
    return source.offset();
  }

  /** As {@link SegmentSource#handOver}, but never in the middle of a frame. */
  @Nullable BacklogReader handOver(Backlog backlog, long nearBytes) {
    return frames == null ? source.handOver(backlog, nearBytes) : null;
  }

  /** False while a replica that gets only committed writes has them all. */
  boolean isAllowedMore() {
    return target.sendLimit() > source.offset();
  }

  /** Verifies or sends the next bytes. Returns false if the AOF has no more yet. */
  boolean step() throws IOException {
    long verified = source.verifyStep();
    if (verified > 0) {
      socket.verified(verified);
      return true;
    }
    long end = Math.max(source.offset() + 1, target.sendLimit());
    if (encoder != null && frames == null) {
      frames = source.nextFrames(socket.step(Long.MAX_VALUE), end);
    }
    if (encoder != null && frames != null) {
      sendStored(frames, encoder);
      return true;
    }
    SegmentPiece piece = source.next(end - source.offset());
    if (piece != null) {
      advance(encoder == null ? socket.sendSome(piece) : encoder.sendFrame(piece));
    }
    return piece != null;
  }

  private void sendStored(StoredFrames stored, TransferEncoder link) throws IOException {
    framesSentBytes +=
        socket.sendSome(
            stored.file(),
            stored.filePosition() + framesSentBytes,
            stored.storedBytes() - framesSentBytes);
    if (framesSentBytes == stored.storedBytes()) {
      frames = null;
      framesSentBytes = 0;
      link.countStored(stored);
      advance(stored.plainBytes());
    }
  }

  private void advance(long bytes) {
    source.advance(bytes);
    counters.sentFromLog(bytes);
    target.progressed(source.offset());
  }
}
