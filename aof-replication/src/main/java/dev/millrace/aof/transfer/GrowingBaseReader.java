package dev.millrace.aof.transfer;

import dev.millrace.aof.files.SegmentFile;
import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows a base while it is being written, and decides how much of it one replica may be sent.
 *
 * <p>An RDB has no room for newlines as keepalives. So the reader stays a little behind the writer,
 * and releases that reserve byte by byte while the snapshot stalls. The last byte is released only
 * once the base is adopted and its offset committed, so no replica can load a base that then fails.
 *
 * <p>Owned by: the thread that has the transfer's turn.
 */
final class GrowingBaseReader {
  private static final Logger LOG = LoggerFactory.getLogger(GrowingBaseReader.class);

  /** Lasts for 18 hours of keepalives. */
  private static final long RESERVE_BYTES = 128 << 10;

  private static final long KEEPALIVE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  static final Wait FOR_MORE = new Wait.Time(TimeUnit.MILLISECONDS.toNanos(5));

  private final Environment environment;
  private final GrowingBase base;
  private final TransferTarget target;
  // Latched, because the send limit may fall again.
  private boolean isComplete;
  private long lastSentNanos;

  GrowingBaseReader(Environment environment, GrowingBase base, TransferTarget target) {
    this.environment = environment;
    this.base = base;
    this.target = target;
    this.lastSentNanos = environment.nanoTime();
  }

  /** Opens the file while it grows. Returns null if it is too late for that. */
  @Nullable SegmentFile openDraft(TransferSocket socket) throws IOException {
    SegmentFile file = null;
    try {
      file = base.openDraft();
      socket.prepare(file);
      if (base.state() == GrowingBase.State.WRITING) {
        return file;
      }
    } catch (IOException e) {
      LOG.debug("cannot open the growing base, which may just have been renamed", e);
    }
    if (file != null) {
      file.close();
    }
    return null;
  }

  /** Returns the end of the bytes after {@code sent} that may be sent now. */
  long sendableEnd(long sent) throws IOException {
    long now = environment.nanoTime();
    long end = Math.max(sent, isComplete() ? base.bytes() : reserveStart());
    if (end == sent && now - lastSentNanos >= KEEPALIVE_NANOS && sent + 1 < base.bytes()) {
      end++;
    }
    lastSentNanos = end > sent ? now : lastSentNanos;
    return end;
  }

  boolean hasEndedAt(long sent) {
    return isComplete && sent >= base.bytes();
  }

  private long reserveStart() {
    long written = base.bytes();
    return written - Math.min(RESERVE_BYTES, written / 2);
  }

  boolean isComplete() throws IOException {
    isComplete =
        isComplete
            || switch (base.state()) {
              case WRITING -> false;
              case ADOPTED -> target.sendLimit() >= base.offset();
              case ABANDONED ->
                  throw new IOException("the base at offset " + base.offset() + " was not written");
            };
    return isComplete;
  }
}
