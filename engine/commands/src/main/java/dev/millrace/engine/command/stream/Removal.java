package dev.millrace.engine.command.stream;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.value.stream.StreamCursor;
import dev.millrace.engine.value.stream.StreamGroup;
import dev.millrace.engine.value.stream.StreamGroups;
import dev.millrace.engine.value.stream.StreamHead;
import dev.millrace.engine.value.stream.StreamId;
import dev.millrace.engine.value.stream.StreamType;

/**
 * Removes entries, taking references from consumer groups into account. Each step is propagated as
 * XACK, XDEL or XTRIM, which Redis 7.0 supports. The stream's key must be argument 1.
 *
 * <p>Owned by: executor thread.
 */
final class Removal {
  private static final int KEY = 1;

  private final StreamType type;
  private final StreamGroups groups;
  private final StreamCursor cursor;
  private final IdList candidates = new IdList();
  private final StreamId id = new StreamId();
  private final StreamId nodeEnd = new StreamId();

  Removal(StreamType type) {
    this.type = type;
    this.groups = type.groups();
    this.cursor = type.newCursor();
  }

  /** Whether some group has not read the entry yet, or has it pending. */
  boolean isReferenced(long stream, StreamId entry) {
    for (long group = groups.first(stream); group != 0; group = groups.after(stream, group)) {
      if (isUnread(group, entry)
          || groups.findPending(stream, group, entry.millis, entry.sequence) != 0) {
        return true;
      }
    }
    return false;
  }

  private boolean isUnreadByAnyGroup(long stream, StreamId entry) {
    for (long group = groups.first(stream); group != 0; group = groups.after(stream, group)) {
      if (isUnread(group, entry)) {
        return true;
      }
    }
    return false;
  }

  private static boolean isUnread(long group, StreamId entry) {
    return entry.compareTo(StreamGroup.lastMillis(group), StreamGroup.lastSequence(group)) > 0;
  }

  /** Acknowledges an entry in one group; returns false if it was not pending there. */
  boolean acknowledge(Call call, long stream, long group, StreamId entry) {
    long pending = groups.findPending(stream, group, entry.millis, entry.sequence);
    if (pending == 0) {
      return false;
    }
    StreamEffects.acknowledged(call, KEY, group, entry);
    groups.deletePending(stream, group, pending);
    call.changed();
    return true;
  }

  void acknowledgeEverywhere(Call call, long stream, StreamId entry) {
    for (long group = groups.first(stream); group != 0; group = groups.after(stream, group)) {
      acknowledge(call, stream, group, entry);
    }
  }

  /** Deletes an entry; returns false if it does not exist. */
  boolean delete(Call call, long stream, StreamId entry) {
    if (!type.delete(stream, entry.millis, entry.sequence)) {
      return false;
    }
    StreamEffects.deleted(call, KEY, entry);
    call.changed();
    return true;
  }

  /**
   * Trims the stream with the DELREF or ACKED option. The trim must stop at the same listpack node
   * as it would in Redis. A Redis master replicates the trim command itself, so a Millrace replica
   * would otherwise end up with different entries.
   *
   * @return the number of entries removed
   */
  long trim(Call call, long stream, TrimOptions options) {
    long before = StreamHead.length(stream);
    long deletedMillis = StreamHead.deletedMillis(stream);
    long deletedSequence = StreamHead.deletedSequence(stream);
    long left = select(call, stream, options);
    if (left == before) {
      return 0;
    }
    type.trimToLength(stream, left, false, 0);
    type.entriesDeleted(stream);
    StreamEffects.trimmed(call, KEY, left);
    if (call.client().isMasterOrInternal()) {
      // In Redis, a trim does not change the stream's max-deleted-entry-id. Our select() may have
      // raised that ID by deleting single entries, so restore it.
      StreamHead.deleted(stream, deletedMillis, deletedSequence);
    }
    return before - left;
  }

  /**
   * Decides which entries to remove, and returns the length to which the caller must trim the
   * stream.
   *
   * <p>The caller can remove entries only from the start of the stream, so this method deletes the
   * others. For example, if entries 1 and 3 must go but 2 must stay, this method deletes 3, and the
   * caller trims 1.
   */
  private long select(Call call, long stream, TrimOptions options) {
    long before = StreamHead.length(stream);
    long left = before;
    long kept = 0;
    id.setMin();
    while (true) {
      long entries = type.nodeFrom(stream, id, nodeEnd);
      if (entries == 0 || !options.allowsRemoving(before - left + entries)) {
        return left;
      }
      boolean wholeNode = options.shouldTrim(left - entries + 1, nodeEnd);
      listNode(stream);
      for (int i = 0; i < candidates.size(); i++) {
        id.set(candidates.millis(i), candidates.sequence(i));
        if (!options.shouldTrim(left, id)) {
          break;
        }
        if (options.references() == References.DELREF) {
          acknowledgeEverywhere(call, stream, id);
        } else if (isUnreadByAnyGroup(stream, id)) {
          return left;
        } else if (isReferenced(stream, id)) {
          kept++;
          continue;
        }
        if (kept > 0) {
          delete(call, stream, id);
        }
        left--;
      }
      id.set(nodeEnd);
      if (!wholeNode || !id.increment()) {
        return left;
      }
    }
  }

  private void listNode(long stream) {
    candidates.clear();
    cursor.forward(stream, id.millis, id.sequence, nodeEnd.millis, nodeEnd.sequence);
    while (cursor.next()) {
      candidates.add(cursor.millis(), cursor.sequence());
    }
  }
}
