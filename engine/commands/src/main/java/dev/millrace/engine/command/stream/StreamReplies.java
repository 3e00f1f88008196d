package dev.millrace.engine.command.stream;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.value.stream.StreamCursor;

/**
 * Writes stream entries to replies.
 *
 * <p>Owned by: executor thread.
 */
final class StreamReplies {
  private final StreamCursor cursor;
  private final ReadBudget unlimited = new ReadBudget();
  private final Element name = new Element();
  private final Element value = new Element();

  StreamReplies(StreamCursor cursor) {
    this.cursor = cursor;
  }

  StreamCursor cursor() {
    return cursor;
  }

  /** Writes the entry at the cursor: its ID and its field/value pairs. */
  void entry(ReplyWriter reply) {
    reply.array(2);
    idAndFields(reply);
  }

  /**
   * Writes the entry in {@code XREADGROUP CLAIM} format, with its idle time and previous delivery
   * count.
   */
  void entry(ReplyWriter reply, long idleMillis, long deliveries) {
    reply.array(4);
    idAndFields(reply);
    reply.integer(idleMillis);
    reply.integer(deliveries);
  }

  private void idAndFields(ReplyWriter reply) {
    reply.bulkId(cursor.millis(), cursor.sequence());
    int fields = cursor.fields();
    reply.array(2L * fields);
    for (int i = 0; i < fields; i++) {
      cursor.read(name, value);
      bulk(reply, name);
      bulk(reply, value);
    }
  }

  private static void bulk(ReplyWriter reply, Element element) {
    if (element.isInteger()) {
      reply.bulkInteger(element.integer());
    } else {
      reply.bulk(element.address(), element.length());
    }
  }

  /** Writes an array of up to {@code count} entries from the cursor; 0 means all. */
  void entries(ReplyWriter reply, long count) {
    entries(reply, count, unlimited);
  }

  void entries(ReplyWriter reply, long count, ReadBudget budget) {
    reply.begin();
    long written = 0;
    while ((count == 0 || written < count) && cursor.next() && budget.take(reply)) {
      entry(reply);
      written++;
    }
    reply.endArray(written);
  }

  /** Writes the entry with this ID. If there is none, writes nothing and returns false. */
  boolean entryById(ReplyWriter reply, long stream, long millis, long sequence) {
    cursor.exactly(stream, millis, sequence);
    if (!cursor.next()) {
      return false;
    }
    entry(reply);
    return true;
  }

  /** Writes the per-stream header in an XREAD or XREADGROUP reply. */
  static void beginStream(Call call, int key) {
    if (call.reply().protocol() == 2) {
      call.reply().array(2);
    }
    call.reply().bulk(call.address(key), call.length(key));
  }

  /** Completes a deferred-length reply with the number of streams. */
  static void endStreams(ReplyWriter reply, int streams) {
    if (reply.protocol() == 2) {
      reply.endArray(streams);
    } else {
      reply.endMap(streams);
    }
  }
}
