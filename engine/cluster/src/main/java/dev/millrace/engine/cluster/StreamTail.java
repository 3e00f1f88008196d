package dev.millrace.engine.cluster;

import dev.millrace.aof.SegmentPiece;
import dev.millrace.aof.SegmentSource;
import dev.millrace.aof.SegmentedLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Inspects the tail of a replica's stream that its master lacks. If it holds only an idle master's
 * PINGs, the loss needs neither a failover nor an operator.
 *
 * <p>Runs on: the link's thread.
 */
final class StreamTail {
  /** Half a day of PINGs at the default period. */
  private static final int BYTES_MAX = 64 << 10;

  private static final String PING = "*1\r\n$4\r\nPING\r\n";
  private static final String GETACK = "*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n";

  private StreamTail() {}

  /** Whether the AOF shows that the stream has no write between two offsets. */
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

  /** Whether these commands, in RESP, change no data. */
  static boolean isIdle(String commands) {
    return commands.replace(PING, "").replace(GETACK, "").isEmpty();
  }
}
