package dev.millrace.engine.recovery;

import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.RecentCommands;
import dev.millrace.engine.protocol.RequestDecoder;
import dev.millrace.engine.protocol.RequestLimits;
import dev.millrace.engine.snapshot.WorkAhead;

/**
 * Decodes a range of the AOF, a few hundred commands at a time. Also looks up each command and
 * hashes its key. The memory-mapped AOF is decoded in place, because a copy would cost as much as
 * the rest of the processing.
 *
 * <p>Owned by: the decoder thread.
 */
final class StreamDecoding implements WorkAhead.Work<DecodedPart> {
  /**
   * Commands per batch. Small enough that short commands do not make the buffer's argument index
   * grow.
   */
  private static final int COMMANDS = 512;

  private static final long PIECE_BYTES = 1 << 20;

  private final RequestDecoder decoder;
  private final long start;
  private final long bytes;
  private long at;
  private boolean over;

  /**
   * @param start address of the first command; the memory must stay valid until decoding ends
   */
  StreamDecoding(CommandLookup commands, long start, long bytes) {
    this.decoder = new RequestDecoder(new RecentCommands(commands), new RequestLimits());
    decoder.unlimitedBulk(true);
    decoder.readsLog(true);
    this.start = start;
    this.bytes = bytes;
  }

  @Override
  public boolean fill(DecodedPart into) {
    long piece = Math.min(PIECE_BYTES, bytes - at);
    while (piece > 0 && !over) {
      into.commands.clear();
      into.commands.borrow(start + at, (int) piece);
      decoder.reset();
      decoder.decode(into.commands, COMMANDS);
      int decoded = decoder.consumed();
      long whole = Math.min(RequestLimits.COMMAND_BYTES_MAX, bytes - at);
      into.from = at;
      into.torn = decoded == 0 && piece == whole;
      at += decoded;
      into.end = at;
      if (into.torn || into.commands.error() != null) {
        over = true;
        return true;
      }
      if (into.commands.count() > 0) {
        return true;
      }
      // No command was decoded. If the next command is longer than this chunk, retry with twice the
      // chunk size. If the chunk had only empty lines, continue after them.
      piece = Math.min(decoded == 0 ? 2 * piece : PIECE_BYTES, bytes - at);
      piece = Math.min(piece, RequestLimits.COMMAND_BYTES_MAX);
    }
    return false;
  }
}
