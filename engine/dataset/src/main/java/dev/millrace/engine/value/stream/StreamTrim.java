package dev.millrace.engine.value.stream;

import dev.millrace.engine.struct.Listpack;

/**
 * Removes the oldest entries of a stream: first whole nodes and then, for an exact trim, individual
 * entries of the next node. Stops at exactly the same entry as Redis.
 *
 * <p>Owned by: executor thread.
 */
final class StreamTrim {
  private final StreamNodes nodes;
  private final StreamId entry = new StreamId();

  private long stream;
  private boolean byLength;
  private long length;
  private long millis;
  private long sequence;

  StreamTrim(StreamNodes nodes) {
    this.nodes = nodes;
  }

  /** Trims the stream to {@code entries} entries; an approximate trim may leave more. */
  long toLength(long target, long entries, boolean approximately, long limit) {
    stream = target;
    byLength = true;
    length = entries;
    return run(approximately, limit);
  }

  /** Removes the entries before an ID; an approximate trim may leave some of them. */
  long toId(long target, long fromMillis, long fromSequence, boolean approximately, long limit) {
    stream = target;
    byLength = false;
    millis = fromMillis;
    sequence = fromSequence;
    return run(approximately, limit);
  }

  private long run(boolean approximately, long limit) {
    long removed = 0;
    for (long node = nodes.of(stream).first(); node != 0; node = nodes.of(stream).first()) {
      long left = StreamHead.length(stream);
      if (byLength && left <= length) {
        break;
      }
      long entries = nodes.entries(node);
      if (limit > 0 && removed + entries > limit) {
        break;
      }
      if (byLength ? left - entries >= length : endsBefore(node)) {
        nodes.remove(stream, node);
        StreamHead.length(stream, left - entries);
        removed += entries;
        continue;
      }
      if (!approximately) {
        removed += trimWithin(node);
      }
      break;
    }
    return removed;
  }

  /**
   * Whether the node's last ID is below the XTRIM MINID threshold. That ID may belong to a deleted
   * entry.
   */
  private boolean endsBefore(long node) {
    return lastOf(node).compareTo(millis, sequence) < 0;
  }

  /** The last ID in a node; valid until the next call. */
  StreamId lastOf(long node) {
    long lp = StreamNodes.listpack(node);
    int pos = Listpack.last(lp);
    for (long parts = nodes.integer(lp, pos); parts > 0; parts--) {
      pos = Listpack.previous(lp, pos);
    }
    readId(node, lp, pos);
    return entry;
  }

  private void readId(long node, long lp, int flags) {
    int timePos = Listpack.next(lp, flags);
    long millisDelta = nodes.integer(lp, timePos);
    long sequenceDelta = nodes.integer(lp, Listpack.next(lp, timePos));
    entry.set(IdTree.millisOf(node) + millisDelta, IdTree.sequenceOf(node) + sequenceDelta);
  }

  /** Marks the leading entries of a node as deleted; returns their number. */
  private long trimWithin(long node) {
    nodes.aboutToChange(stream, node);
    long lp = StreamNodes.listpack(node);
    int pos = Listpack.next(lp, Listpack.next(lp, Listpack.first(lp)));
    long fields = nodes.integer(lp, pos);
    pos = skip(lp, pos, fields + 2);
    long removed = 0;
    while (pos != 0) {
      readId(node, lp, pos);
      boolean done =
          byLength ? StreamHead.length(stream) <= length : entry.compareTo(millis, sequence) >= 0;
      if (done) {
        break;
      }
      long flags = nodes.integer(lp, pos);
      int content = skip(lp, pos, 3);
      long parts =
          (flags & StreamNodes.SAME_FIELDS) != 0 ? fields : 1 + 2 * nodes.integer(lp, content);
      if ((flags & StreamNodes.DELETED) == 0) {
        nodes.mark(lp, pos);
        StreamHead.length(stream, StreamHead.length(stream) - 1);
        removed++;
      }
      pos = skip(lp, content, parts + 1);
    }
    nodes.recount(stream, node, removed);
    return removed;
  }

  private static int skip(long lp, int pos, long elements) {
    int at = pos;
    for (long i = elements; i > 0 && at != 0; i--) {
      at = Listpack.next(lp, at);
    }
    return at;
  }
}
