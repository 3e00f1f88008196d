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
final class StreamDecoding implements WorkAhead.Producer<DecodedPart> {
  /**
   * Commands per batch. Small enough that short commands do not make the buffer's argument index
   * grow.
   */
  private static final int COMMANDS = 512;

  private static final long CHUNK_BYTES = 1 << 20;

  private final RequestDecoder decoder;
  private final long start;
  private final long bytes;
  private long at;
  private boolean finished;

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
    long chunk = Math.min(CHUNK_BYTES, bytes - at);
    while (chunk > 0 && !finished) {
      into.commands.clear();
      into.commands.borrow(start + at, (int) chunk);
      decoder.reset();
      decoder.decode(into.commands, COMMANDS);
      int decoded = decoder.consumed();
      long maxChunk = Math.min(RequestLimits.COMMAND_BYTES_MAX, bytes - at);
      into.from = at;
      into.torn = decoded == 0 && chunk == maxChunk;
      at += decoded;
      into.end = at;
      if (into.torn || into.commands.error() != null) {
        finished = true;
        return true;
      }
      if (into.commands.count() > 0) {
        return true;
      }
      // No command was decoded. If the next command is longer than this chunk, retry with twice the
      // chunk size. If the chunk had only empty lines, continue after them.
      chunk = Math.min(decoded == 0 ? 2 * chunk : CHUNK_BYTES, bytes - at);
      chunk = Math.min(chunk, RequestLimits.COMMAND_BYTES_MAX);
    }
    return false;
  }
}
