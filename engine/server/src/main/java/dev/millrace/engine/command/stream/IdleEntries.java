package dev.millrace.engine.command.stream;

import dev.millrace.engine.value.StreamGroups;
import dev.millrace.engine.value.StreamId;
import dev.millrace.engine.value.StreamPending;
import dev.millrace.engine.value.StreamType;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Finds the pending entries that {@code XREADGROUP CLAIM} takes over: those idle the longest.
 * Pending entries are ordered by ID only, which keeps them small, so this scans the group's list.
 *
 * <p>Owned by: executor thread.
 */
final class IdleEntries {
  /** Bounds the heap that one read uses; the next read claims the rest. */
  private static final int CLAIMED_MAX = 100_000;

  private static final Comparator<Long> LONGEST_IDLE_FIRST =
      (one, other) -> {
        int byTime =
            Long.compare(StreamPending.deliveredMillis(one), StreamPending.deliveredMillis(other));
        return byTime != 0
            ? byTime
            : StreamId.compare(
                StreamPending.millis(one),
                StreamPending.sequence(one),
                StreamPending.millis(other),
                StreamPending.sequence(other));
      };

  private final StreamType type;
  private final StreamGroups groups;

  IdleEntries(StreamType type) {
    this.type = type;
    this.groups = type.groups();
  }

  /**
   * The earliest time at which an entry can be claimed, counting entries that are delivered from
   * now on.
   */
  long dueMillis(long stream, long group, long idleMillis, long nowMillis) {
    long oldest = nowMillis + 1;
    for (long pending = groups.pendingFrom(stream, group, 0, 0);
        pending != 0;
        pending = groups.nextPending()) {
      if (StreamPending.deliveredMillis(pending) < oldest && exists(stream, pending)) {
        oldest = StreamPending.deliveredMillis(pending);
        if (isIdle(pending, idleMillis, nowMillis)) {
          return nowMillis;
        }
      }
    }
    return oldest + Math.min(idleMillis, Long.MAX_VALUE - oldest);
  }

  /** The entries to claim, in order; at most {@code count} unless that is 0. */
  List<Long> select(long stream, long group, long idleMillis, long nowMillis, long count) {
    long most = count == 0 ? CLAIMED_MAX : Math.min(count, CLAIMED_MAX);
    PriorityQueue<Long> chosen = new PriorityQueue<>(LONGEST_IDLE_FIRST.reversed());
    for (long pending = groups.pendingFrom(stream, group, 0, 0);
        pending != 0;
        pending = groups.nextPending()) {
      boolean ranks =
          chosen.size() < most
              || StreamPending.deliveredMillis(pending)
                  < StreamPending.deliveredMillis(chosen.element());
      if (ranks && isIdle(pending, idleMillis, nowMillis) && exists(stream, pending)) {
        chosen.add(pending);
        if (chosen.size() > most) {
          chosen.remove();
        }
      }
    }
    return chosen.stream().sorted(LONGEST_IDLE_FIRST).toList();
  }

  private static boolean isIdle(long pending, long idleMillis, long nowMillis) {
    return nowMillis - StreamPending.deliveredMillis(pending) >= idleMillis;
  }

  private boolean exists(long stream, long pending) {
    return type.contains(stream, StreamPending.millis(pending), StreamPending.sequence(pending));
  }
}
