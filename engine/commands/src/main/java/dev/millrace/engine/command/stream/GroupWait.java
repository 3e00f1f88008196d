package dev.millrace.engine.command.stream;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.KeyAttempt;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.value.stream.StreamGroup;
import dev.millrace.engine.value.stream.StreamHead;
import dev.millrace.engine.value.stream.StreamId;
import dev.millrace.engine.value.stream.StreamType;

/**
 * A client blocked in XREADGROUP. The wait ends with an error if the stream or the group is
 * deleted.
 *
 * <p>Owned by: executor thread.
 */
final class GroupWait implements KeyAttempt {
  private static final CommandError NO_STREAM =
      CommandError.ofData("UNBLOCKED the stream key no longer exists");
  private static final CommandError NO_GROUP =
      CommandError.ofData("NOGROUP the consumer group this client was blocked on no longer exists");

  private final ReadOptions options;
  private final StreamType type;
  private final GroupReader reader;
  private final StreamId from = new StreamId();
  private long dueMillis;

  GroupWait(ReadOptions options, StreamType type, GroupReader reader, long dueMillis) {
    this.type = type;
    this.dueMillis = dueMillis;
    this.options = new ReadOptions(options);
    this.reader = reader;
  }

  @Override
  public boolean attempt(Call call, int key) {
    if (!hasEntries(call, key)) {
      return false;
    }
    int end = ReadWait.endOfKeys(call, options, key);
    for (int later = key + 1; later < end; later++) {
      // Check the remaining streams first, so that the command cannot fail after it has delivered
      // entries.
      reader.requireGroup(call, options, later, ReadWait.stream(call, later));
    }
    call.withoutPropagation();
    ReadBudget budget = options.beginReply(call);
    call.reply().begin();
    deliver(call, key);
    int served = 1;
    for (int later = key + 1; later < end && !budget.isSpent(call.reply()); later++) {
      if (hasEntries(call, later)) {
        deliver(call, later);
        served++;
      }
    }
    StreamReplies.endStreams(call.reply(), served);
    return true;
  }

  private boolean hasEntries(Call call, int key) {
    if (call.repliesAsRedis70()) {
      requireAsRedis70(call, key);
    }
    // Raise the same errors as a non-blocking call.
    long stream = ReadWait.stream(call, key);
    long group = reader.requireGroup(call, options, key, stream);
    group = reader.prepare(call, options, key, stream, group);
    long claimDue = reader.claimDueMillis(call, options, stream, group);
    if (claimDue > call.nowMillis() && !hasNewEntries(call, stream, group)) {
      dueMillis = Math.min(dueMillis, claimDue);
      return false;
    }
    return true;
  }

  private void requireAsRedis70(Call call, int key) {
    long entry =
        call.database().findQuietly(call.address(key), call.length(key), call.keyHash(key));
    if (entry == 0 || Entry.type(entry) != Entry.STREAM) {
      throw NO_STREAM;
    }
    if (reader.findGroup(call, options, StreamType.of(entry)) == 0) {
      throw NO_GROUP;
    }
  }

  private boolean hasNewEntries(Call call, long stream, long group) {
    // Once a waiting client has taken a new entry, the others need not search for the newest.
    StreamHead.last(stream, from);
    if (!isAfterDelivered(group)) {
      return false;
    }
    ReadWait.newest(call, type, stream, from);
    return isAfterDelivered(group);
  }

  private boolean isAfterDelivered(long group) {
    return from.compareTo(StreamGroup.lastMillis(group), StreamGroup.lastSequence(group)) > 0;
  }

  private void deliver(Call call, int key) {
    long stream = ReadWait.stream(call, key);
    long group = reader.findGroup(call, options, stream);
    from.set(StreamGroup.lastMillis(group), StreamGroup.lastSequence(group));
    from.increment();
    call.database().aboutToChange(call.keyHash(key));
    StreamReplies.beginStream(call, key);
    reader.read(call, options, key, stream, group, from, ReadWait.count(call, options), false);
  }

  @Override
  public boolean isTimed() {
    return options.claims();
  }

  @Override
  public boolean becomesDue(long nowMillis) {
    if (nowMillis < dueMillis) {
      return false;
    }
    // A pending entry may now be idle long enough to claim. Clear the wake-up time; attempt()
    // computes the next one when it checks each stream.
    dueMillis = Long.MAX_VALUE;
    return true;
  }
}
