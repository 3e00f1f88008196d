package dev.millrace.engine.following.vetting;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.read.SegmentPiece;
import dev.millrace.aof.read.SegmentSource;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.pipeline.NeutralCommands;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The end of this server's replication stream. A master that lacks only pings and published
 * messages from there has lost no data.
 *
 * <p>Runs on: the master link thread.
 *
 * @param writesEnd an offset after which the stream is known to hold no write
 * @param log the AOF, which may show more: a start does not know where the last write ended
 */
public record StreamTail(long writesEnd, @Nullable SegmentedLog log) {
  private static final int BYTES_READ_MAX = 1 << 20;

  /** Whether a write may follow this offset. True for -1, which stands for no shared history. */
  public boolean hasWritesAfter(long offset) {
    return offset < 0 || (offset < writesEnd && !isNeutralInLog(offset));
  }

  private boolean isNeutralInLog(long from) {
    long bytes = writesEnd - from;
    if (log == null || bytes > BYTES_READ_MAX) {
      return false;
    }
    try (SegmentSource source = log.openTransfer(from);
        Region tail = new Region(bytes)) {
      for (long read = 0; read < bytes; ) {
        SegmentPiece piece = source == null ? null : source.next(bytes - read);
        if (source == null || piece == null) {
          return false;
        }
        ByteBuffer part = ByteBuffer.allocate((int) piece.bytes());
        if (!piece.file().readFully(part, piece.filePosition())) {
          return false;
        }
        Memory.put(tail.address() + read, part.array(), 0, part.capacity());
        source.advance(piece.bytes());
        read += piece.bytes();
      }
      return NeutralCommands.areAll(tail.address(), bytes);
    } catch (IOException unreadable) {
      return false;
    }
  }
}
