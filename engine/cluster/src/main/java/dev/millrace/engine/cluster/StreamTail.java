package dev.millrace.engine.cluster;

import dev.millrace.aof.SegmentPiece;
import dev.millrace.aof.SegmentSource;
import dev.millrace.aof.SegmentedLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Inspects the end of a replica's replication stream, when the replica turns out to be ahead of its
 * master. If the extra part holds only keepalive PINGs, the master has lost no data. No failover or
 * operator action is needed then.
 *
 * <p>Runs on: the master-link thread.
 */
final class StreamTail {
  /**
   * The maximum number of bytes to inspect. At the default PING interval, an idle master writes
   * about this much in half a day.
   */
  private static final int BYTES_MAX = 64 << 10;

  private static final String PING = "*1\r\n$4\r\nPING\r\n";
  private static final String GETACK = "*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n";

  private StreamTail() {}

  /**
   * Whether the AOF holds only PINGs and GETACKs between the two offsets. False if the range is
   * unreadable or too long.
   */
  static boolean isIdle(@Nullable SegmentedLog log, long from, long to) {
    if (log == null || to - from > BYTES_MAX) {
      return false;
    }
    ByteBuffer tail = ByteBuffer.allocate((int) (to - from));
    try (SegmentSource source = log.openTransfer(from)) {
      while (tail.hasRemaining()) {
        SegmentPiece piece = source == null ? null : source.next(tail.remaining());
        if (source == null || piece == null) {
          return false;
        }
        ByteBuffer part = ByteBuffer.allocate((int) piece.bytes());
        if (!piece.file().readFully(part, piece.filePosition())) {
          return false;
        }
        tail.put(part.array());
        source.advance(piece.bytes());
      }
    } catch (IOException unreadable) {
      return false;
    }
    return isIdle(new String(tail.array(), StandardCharsets.ISO_8859_1));
  }

  /** Whether these RESP-encoded commands are all PINGs or GETACKs. */
  static boolean isIdle(String commands) {
    return commands.replace(PING, "").replace(GETACK, "").isEmpty();
  }
}
