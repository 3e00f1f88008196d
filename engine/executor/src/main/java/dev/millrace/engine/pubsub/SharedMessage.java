package dev.millrace.engine.pubsub;

import dev.millrace.engine.memory.Loan;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.protocol.ReplyWriter;

/**
 * The one copy of a long message that all its subscribers borrow, as readers borrow a long string.
 * It is freed when the last of them has read it.
 *
 * <p>Owned by: executor thread.
 */
final class SharedMessage {
  /** Shorter messages are copied, because an allocator lends only a few hundred blocks at once. */
  static final int BYTES_MIN = 1 << 20;

  private final SlabAllocator memory;
  private long block;
  private int bytes;
  private long number;

  SharedMessage(SlabAllocator memory) {
    this.memory = memory;
  }

  void open(long message, long length) {
    memory.freeReturnedLoans();
    bytes = Math.toIntExact(length);
    block = memory.allocate(length);
    Memory.copy(message, block, length);
    number++;
  }

  boolean isOpen() {
    return block != 0;
  }

  /** Tells this message from earlier ones. */
  long number() {
    return number;
  }

  long address() {
    return block;
  }

  int bytes() {
    return bytes;
  }

  /** Writes the message as a bulk string. */
  void writeTo(ReplyWriter reply) {
    Loan loan = memory.lend(block);
    if (loan == null) {
      reply.bulk(block, bytes);
    } else {
      // In pieces, so that what a subscriber has read does not count for its output limit.
      reply.bulk(loan, bytes, BYTES_MIN);
    }
  }

  /** Leaves the message to its subscribers. */
  void close() {
    if (block != 0) {
      memory.free(block);
      block = 0;
    }
  }
}
