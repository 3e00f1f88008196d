package dev.millrace.engine.recovery.stream;

import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.ProtocolError;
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
public final class StreamDecoding implements WorkAhead.Producer<StreamBatch> {

  private static final int COMMANDS = 512;

  private static final long CHUNK_BYTES = 1 << 20;

  private final RequestDecoder decoder;
  private final long offset;
  private final long start;
  private final long bytes;
  private long at;

  /**
   * @param offset the replication offset of the first command
   * @param start address of the first command; the memory must stay valid until decoding ends
   */
  public StreamDecoding(CommandLookup commands, long offset, long start, long bytes) {
    this.decoder = new RequestDecoder(new RecentCommands(commands), RequestLimits.ofStream());
    decoder.readsLog(true);
    this.offset = offset;
    this.start = start;
    this.bytes = bytes;
  }

  @Override
  public boolean fill(StreamBatch into) throws NoCommandException {
    long from = at;
    long chunk = Math.min(CHUNK_BYTES, bytes - at);
    while (chunk > 0) {
      into.clear();
      into.borrow(start + at, (int) chunk);
      decoder.reset();
      decoder.decode(into, COMMANDS);
      int decoded = decoder.consumed();
      if (decoded == 0 && chunk == Math.min(RequestLimits.COMMAND_BYTES_MAX, bytes - at)) {
        throw new NoCommandException(offset + at, "the data ends in the middle of a command");
      }
      ProtocolError error = into.error();
      // A command that does not fit behind the others begins the next batch.
      if (error != null && (decoded == 0 || !error.equals(ProtocolError.BUFFER_LIMIT))) {
        throw new NoCommandException(offset + at, error.reason());
      }
      at += decoded;
      if (into.count() > 0) {
        into.seal(into.count(), at - from, null);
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
