package dev.millrace.engine.command.stream;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.KeyAttempt;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.value.stream.StreamHead;
import dev.millrace.engine.value.stream.StreamId;
import dev.millrace.engine.value.stream.StreamType;

/**
 * A client blocked in XREAD. For each stream, this class stores the ID to read after; {@code $} is
 * replaced by the stream's last ID when the client blocks. The client gets its reply once a stream
 * has newer entries.
 *
 * <p>Owned by: executor thread.
 */
final class ReadWait implements KeyAttempt {
  /** Redis 7.0's default COUNT for a blocked client. */
  private static final long COUNT = 1000;

  private final ReadOptions options;
  private final StreamReplies replies;
  private final StreamType type;
  private final StreamId from = new StreamId();
  private final long[] millis;
  private final long[] sequence;

  ReadWait(ReadOptions options, StreamType type, long[] millis, long[] sequence) {
    this.options = new ReadOptions(options);
    this.replies = new StreamReplies(type.newCursor());
    this.type = type;
    this.millis = millis;
    this.sequence = sequence;
  }

  @Override
  public boolean attempt(Call call, int key) {
    if (!hasEntries(call, key)) {
      return false;
    }
    int end = endOfKeys(call, options, key);
    for (int later = key + 1; later < end; later++) {
      stream(call, later); // raise any error before the reply starts
    }
    ReplyWriter reply = call.reply();
    ReadBudget budget = options.beginReply(call);
    reply.begin();
    int served = 0;
    for (int next = key; next < end && !budget.isSpent(reply); next++) {
      if (hasEntries(call, next)) {
        served++;
        StreamReplies.beginStream(call, next);
        if (StreamArguments.is(call, next + options.streams(), '+') && !call.repliesAsRedis70()) {
          type.lastEntry(stream(call, next), from);
        } else {
          int i = next - options.firstKey();
          from.set(millis[i], sequence[i]);
          from.increment();
        }
        replies
            .cursor()
            .forward(stream(call, next), from.millis, from.sequence, StreamId.MAX, StreamId.MAX);
        replies.entries(reply, count(call, options), budget);
      }
    }
    StreamReplies.endStreams(reply, served);
    return true;
  }

  private boolean hasEntries(Call call, int key) {
    long stream = stream(call, key);
    if (stream == 0) {
      return false;
    }
    int i = key - options.firstKey();
    newest(call, type, stream, from);
    return from.compareTo(millis[i], sequence[i]) > 0;
  }

  /**
   * Sets {@code id} to the stream's newest ID. The caller uses it to check whether a blocked client
   * has new entries to read.
   */
  static void newest(Call call, StreamType type, long stream, StreamId id) {
    if (call.repliesAsRedis70()) {
      // Redis 7.0 uses the last generated ID, even if that entry has been deleted.
      StreamHead.last(stream, id);
    } else if (StreamHead.length(stream) == 0) {
      id.setMin();
    } else {
      type.lastEntry(stream, id);
    }
  }

  /** The stream at a key, or 0 if there is no such key. */
  static long stream(Call call, int key) {
    long entry =
        StreamArguments.require(
            call.database().findQuietly(call.address(key), call.length(key), call.keyHash(key)));
    return entry == 0 ? 0 : StreamType.of(entry);
  }

  /**
   * Decides which streams a blocked client reads when it wakes up. Redis 7.0 reads only the first
   * stream that has new entries. Later versions also read the streams listed after it.
   *
   * @return the argument index of the last key to read, plus one
   */
  static int endOfKeys(Call call, ReadOptions options, int firstReady) {
    return call.repliesAsRedis70() ? firstReady + 1 : options.firstKey() + options.streams();
  }

  /** The entry limit for a client that was blocked, or 0 for no limit. */
  static long count(Call call, ReadOptions options) {
    return options.count() == 0 && call.repliesAsRedis70() ? COUNT : options.count();
  }
}
