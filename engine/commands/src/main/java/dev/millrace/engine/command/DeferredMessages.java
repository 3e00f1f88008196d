package dev.millrace.engine.command;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.protocol.ReplyWriter;
import java.util.Arrays;

/**
 * Buffers push messages for a client that has turned off replies with CLIENT REPLY. The server
 * suppresses a reply by discarding all output that the client got during the command. Push messages
 * must still be delivered, so they wait in this buffer until the command has ended.
 *
 * <p>Owned by: executor thread.
 */
final class DeferredMessages {
  private byte[] bytes = new byte[256];
  private int length;

  int length() {
    return length;
  }

  void add(long address, long more) {
    int needed = Math.addExact(length, Math.toIntExact(more));
    if (needed > bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.max(needed, bytes.length * 2));
    }
    Memory.get(address, bytes, length, (int) more);
    length = needed;
  }

  void writeTo(ReplyWriter reply) {
    reply.raw(length == bytes.length ? bytes : Arrays.copyOf(bytes, length));
  }
}
