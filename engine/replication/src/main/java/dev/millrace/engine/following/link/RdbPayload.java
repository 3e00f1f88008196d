package dev.millrace.engine.following.link;

import dev.millrace.aof.resync.BaseTrailer;
import dev.millrace.engine.following.connection.MasterConnection;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The RDB payload of a full sync. It is either {@code $<bytes>} followed by that many bytes, or,
 * for a diskless sync of unknown length, {@code $EOF:<mark>}, the data, and the 40-byte mark again.
 * A {@link BaseTrailer} may precede that mark. The channel reports EOF at the end of the RDB and
 * never reads past it.
 *
 * <p>Owned by: the reading thread; {@link #isOpen} any thread.
 */
final class RdbPayload implements ReadableByteChannel {
  private static final String MARK_PREFIX = "$EOF:";
  private static final int MARK_BYTES = 40;
  // The most that the JDK reads from a socket at once. Each read is one handoff to the loader.
  private static final int BUFFER_BYTES = 128 << 10;

  private final MasterConnection from;
  private final LongConsumer received;
  private final long bytes;
  private final byte[] mark;
  private final @Nullable BaseTrailer trailer;
  private final int tailBytes;
  private final byte[] buffer;
  private int start;
  private int filled;
  private long bytesReceived;
  private boolean markSeen;

  private RdbPayload(
      MasterConnection from,
      LongConsumer received,
      long bytes,
      byte[] mark,
      @Nullable BaseTrailer trailer) {
    this.from = from;
    this.received = received;
    this.bytes = bytes;
    this.mark = mark;
    this.trailer = trailer;
    this.tailBytes = MARK_BYTES + (trailer == null ? 0 : trailer.bytes());
    this.buffer = new byte[BUFFER_BYTES + tailBytes];
  }

  /**
   * Creates a payload from its header line.
   *
   * @param received called after each read with the total number of bytes received
   */
  static RdbPayload fromHeader(
      String line, MasterConnection from, @Nullable BaseTrailer trailer, LongConsumer received)
      throws IOException {
    if (line.startsWith(MARK_PREFIX) && line.length() == MARK_PREFIX.length() + MARK_BYTES) {
      byte[] mark = line.substring(MARK_PREFIX.length()).getBytes(StandardCharsets.ISO_8859_1);
      return new RdbPayload(from, received, -1, mark, trailer);
    }
    try {
      if (line.startsWith("$")) {
        long bytes = Long.parseLong(line.substring(1));
        if (bytes >= 0) {
          return new RdbPayload(from, received, bytes, new byte[0], null);
        }
      }
    } catch (NumberFormatException e) {
      // Falls through to the error below.
    }
    throw new IOException("the master sent an invalid header for its dataset: " + line);
  }

  /** The payload length, or -1 if it is delimited by an EOF mark. */
  long bytes() {
    return bytes;
  }

  @Override
  public int read(ByteBuffer into) throws IOException {
    if (start == deliverableEnd() && !fill()) {
      return -1;
    }
    int n = Math.min(into.remaining(), deliverableEnd() - start);
    into.put(buffer, start, n);
    start += n;
    return n;
  }

  /**
   * Returns the buffer index up to which the bytes are certainly RDB data. Later bytes may be part
   * of the trailer or the EOF mark.
   */
  private int deliverableEnd() {
    return bytes >= 0 || markSeen ? filled : Math.max(start, filled - tailBytes);
  }

  /** Reads until RDB data is available; returns false at the end of the RDB. */
  private boolean fill() throws IOException {
    if (bytes >= 0) {
      if (bytesReceived == bytes) {
        return false;
      }
      start = 0;
      filled = 0;
      take((int) Math.min(BUFFER_BYTES, bytes - bytesReceived));
      return true;
    }
    while (start == deliverableEnd()) {
      if (markSeen) {
        return false;
      }
      System.arraycopy(buffer, start, buffer, 0, filled - start);
      filled -= start;
      start = 0;
      take(BUFFER_BYTES);
      // It is enough to look for the EOF mark at the end of the received bytes. The master sends
      // nothing after the mark until it gets our first ACK.
      if (filled >= tailBytes
          && Arrays.equals(buffer, filled - MARK_BYTES, filled, mark, 0, MARK_BYTES)) {
        markSeen = true;
        filled -= tailBytes;
        if (trailer != null) {
          trailer.accept(ByteBuffer.wrap(buffer, filled, trailer.bytes()));
        }
      }
    }
    return true;
  }

  private void take(int bytesMax) throws IOException {
    int n = from.read(buffer, filled, bytesMax);
    filled += n;
    bytesReceived += n;
    received.accept(bytesReceived);
  }

  @Override
  public boolean isOpen() {
    return from.isOpen();
  }

  /** Does nothing, because the caller owns the connection. */
  @Override
  public void close() {}
}
