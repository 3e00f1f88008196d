package dev.millrace.engine.command.string;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Loan;
import dev.millrace.engine.protocol.ReplyWriter;

/**
 * Lookup, type check and reply helpers shared by the string commands. Stateless; executor thread
 * only.
 */
public final class StringValue {
  /** Size limit for zero-copy replies, because the network layer uses 31-bit lengths. */
  private static final long ZERO_COPY_BYTES_MAX = 1L << 30;

  private StringValue() {}

  /**
   * Checks that an entry is a string or missing (0).
   *
   * @throws CommandError WRONGTYPE
   */
  public static void require(long entry) {
    if (entry != 0 && Entry.type(entry) != Entry.STRING) {
      throw CommandError.WRONG_TYPE;
    }
  }

  /** Looks up a key of any type for writing; returns its entry, or 0 if it is missing. */
  static long findForWrite(Call call, int key) {
    return call.database().findForWrite(call.address(key), call.length(key), call.keyHash(key));
  }

  /** Replies with the entry's string, or with null if the entry is 0. */
  static void reply(Call call, long entry) {
    ReplyWriter reply = call.reply();
    if (entry == 0) {
      reply.nullBulk();
    } else if (Entry.isInt(entry)) {
      reply.bulkInteger(Entry.longValue(entry));
    } else if (Entry.encoding(entry) == Entry.BLOB) {
      replyLarge(call, entry);
    } else {
      reply.bulk(Entry.valueAddress(entry), Entry.valueLength(entry));
    }
  }

  /**
   * Replies with a large string, normally by letting the socket read the stored value directly. In
   * a script or transaction the value is copied into the reply instead, because the server itself
   * may need to read that reply.
   */
  private static void replyLarge(Call call, long entry) {
    long length = Entry.valueLength(entry);
    boolean forSocket = call.client().connection() != null && !call.client().mayNotBlock();
    Loan loan =
        forSocket && length <= ZERO_COPY_BYTES_MAX ? call.keyspace().lendString(entry) : null;
    if (loan == null) {
      call.reply().bulk(Entry.valueAddress(entry), length);
    } else {
      call.reply().bulk(loan, (int) length);
    }
  }
}
