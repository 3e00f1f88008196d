package dev.millrace.engine.command.stream;

import dev.millrace.engine.value.stream.StreamGroups;
import dev.millrace.engine.value.stream.StreamHead;
import dev.millrace.engine.value.stream.StreamId;
import dev.millrace.engine.value.stream.StreamIdleIndex;
import dev.millrace.engine.value.stream.StreamPending;
import dev.millrace.engine.value.stream.StreamType;

/**
 * Finds the pending entries that {@code XREADGROUP CLAIM} can claim, starting with the one that has
 * been idle longest. An entry that was deleted from the stream stays pending, but cannot be
 * claimed. When a read meets such an entry, it removes the entry from the {@link StreamIdleIndex}.
 *
 * <p>Owned by: executor thread.
 */
final class IdleEntries {
  /**
   * Maximum number of entries claimed per read, to limit heap usage. Later reads claim the rest.
   */
  private static final int CLAIMED_MAX = 100_000;

  private final StreamType type;
  private final StreamIdleIndex index;
  private final IdList selected = new IdList();
  private final StreamId last = new StreamId();

  /** The current position of a scan through the {@link StreamIdleIndex}. */
  private long position;

  IdleEntries(StreamType type) {
    this.type = type;
    this.index = type.groups().idleIndex();
  }

  /**
   * Repairs the idle-time index after XSETID has lowered the stream's last ID.
   *
   * <p>For example, entry 9-0 is deleted but still pending, so a read drops it from the index.
   * XSETID then lowers the last ID to 5-0. Now XADD can add 9-0 again, which makes it claimable.
   * This method therefore indexes all pending entries above the new last ID.
   */
  static void lastIdLowered(StreamGroups groups, long stream) {
    for (long group = groups.first(stream); group != 0; group = groups.after(stream, group)) {
      groups.indexFrom(
          stream, group, StreamHead.lastMillis(stream), StreamHead.lastSequence(stream));
    }
  }

  /**
   * Returns the earliest time at which an entry can be claimed: the oldest delivery time plus
   * {@code idleMillis}. If no entry in the stream is pending, assumes a delivery 1 ms from now.
   */
  long dueMillis(long stream, long group, long idleMillis, long nowMillis) {
    position = 0;
    long pending = next(stream, group);
    long oldest = nowMillis + 1;
    if (pending != 0) {
      oldest = Math.clamp(StreamPending.deliveredMillis(pending), 0, oldest);
    }
    return oldest + Math.min(idleMillis, Long.MAX_VALUE - oldest);
  }

  /** Selects up to {@code count} entries to claim, in order. */
  IdList select(long stream, long group, long idleMillis, long nowMillis, long count) {
    long limit = Math.min(count, CLAIMED_MAX);
    selected.clear();
    position = 0;
    while (selected.size() < limit) {
      long pending = next(stream, group);
      if (pending == 0
          || nowMillis - Math.max(0, StreamPending.deliveredMillis(pending)) < idleMillis) {
        break;
      }
      selected.add(StreamPending.millis(pending), StreamPending.sequence(pending));
    }
    return selected;
  }

  /** Returns the next pending entry that still exists in the stream, or 0. */
  private long next(long stream, long group) {
    StreamHead.last(stream, last);
    for (long pending = index.at(group, position);
        pending != 0;
        pending = index.at(group, position)) {
      long millis = StreamPending.millis(pending);
      long sequence = StreamPending.sequence(pending);
      if (type.contains(stream, millis, sequence)) {
        position++;
        return pending;
      }
      if (last.compareTo(millis, sequence) >= 0) {
        index.remove(stream, group, pending);
      } else {
        position++; // XADD may still add an entry with this ID, so keep it indexed
      }
    }
    return 0;
  }
}
