package dev.millrace.engine.changes;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import java.util.List;
import java.util.stream.Stream;

/**
 * Ties IDs to a replication history. After a failover the same offset can hold another change, so
 * the second part of an ID is a tag: 39 bits of the replication ID under which the change was
 * written. A tag is a multiple of 4, because some clients page by adding or subtracting 1.
 *
 * <p>Immutable.
 */
final class HistoryTags {
  private static final long FIRST = 1L << 41;
  private static final int DIGITS = 10;

  /** A sequence number this large that is not a tag is treated as a mistyped tag. */
  private static final long UNTAGGED_MAX = 1000;

  private final ReplicationHistory history;

  /** The current replication ID first, then the earlier ones in the history's order. */
  private final List<Epoch> epochs;

  private record Epoch(long tag, long validUpTo) {}

  HistoryTags(ReplicationHistory history) {
    this.history = history;
    epochs =
        Stream.concat(
                Stream.of(new Epoch(tagOf(history.id()), Long.MAX_VALUE)),
                history.earlier().stream()
                    .map(each -> new Epoch(tagOf(each.id()), each.validUpTo())))
            .toList();
  }

  private static long tagOf(ReplicationId id) {
    return FIRST | Long.parseLong(id.toString(), 0, DIGITS, 16) >>> 1 << 2;
  }

  private static boolean isTagged(long sequence) {
    return sequence >= FIRST - 1 && sequence < 2 * FIRST - 1;
  }

  /** How far a sequence number is above that of the change at the same offset. */
  static long distanceFromTag(long sequence) {
    return isTagged(sequence) ? ((sequence + 1) & 3) - 1 : sequence == 0 ? 0 : 1;
  }

  ReplicationHistory history() {
    return history;
  }

  /** The tag of the change that begins at an offset. */
  long tagAt(long offset) {
    Epoch writer = epochs.getFirst();
    for (int i = 1; i < epochs.size(); i++) {
      Epoch each = epochs.get(i);
      if (offset < each.validUpTo() && each.validUpTo() < writer.validUpTo()) {
        writer = each;
      }
    }
    return writer.tag();
  }

  /** The ID that makes a reader start with the changes at an offset, without a snapshot. */
  ChangeId before(long offset) {
    // No change begins at 0 or 1, and a history in which nothing was written is forgotten.
    return offset <= 2 ? new ChangeId(1, 0) : new ChangeId(offset - 1, tagAt(offset - 1));
  }

  /** The ID of the entry that ends a snapshot. It is always tagged, since datasets differ at 0. */
  ChangeId endOfSnapshot(long offset) {
    long last = before(offset).offset();
    return new ChangeId(last, tagAt(last));
  }

  /** Whether an ID may belong to this history. An untagged ID is assumed to. */
  boolean contains(ChangeId id) {
    boolean namesOffsetOnly = id.sequence() < UNTAGGED_MAX || id.sequence() >= Long.MAX_VALUE - 1;
    return namesOffsetOnly || id.isInSnapshot() || id.offset() < validUpTo(id);
  }

  private long validUpTo(ChangeId id) {
    long tag = id.sequence() - distanceFromTag(id.sequence());
    return epochs.stream()
        .filter(each -> each.tag() == tag)
        .mapToLong(Epoch::validUpTo)
        .max()
        .orElse(-1);
  }

  /** Rejects an ID from another history, with an error that states where to resume. */
  void require(ChangeId id) throws RefusedException {
    if (contains(id)) {
      return;
    }
    long divergence = validUpTo(id);
    if (divergence < 0) {
      throw new RefusedException(
          "the ID "
              + id
              + " is from a replication history that this server does not know. Discard your copy"
              + " and resume from ID 0");
    }
    throw new RefusedException(
        "the ID "
            + id
            + " is from a replication history that diverged at offset "
            + divergence
            + ": the changes from that offset on were discarded. Discard your copy and read from 0,"
            + " or undo them and resume from ID "
            + before(divergence));
  }

  /**
   * Like {@link #require}, but also rejects an ID beyond the end of the stream.
   *
   * @param end the replication offset
   */
  void requireReached(ChangeId id, long end) throws RefusedException {
    require(id);
    boolean replicaLags = isTagged(id.sequence()) && !history.idIsOwn();
    if (id.offset() > Math.max(1, end) && !replicaLags) {
      throw new RefusedException(
          "the ID "
              + id
              + " is beyond the end of the change stream, offset "
              + end
              + ": it is from another replication history, or this replica lags. Discard your copy"
              + " and resume from ID 0");
    }
  }
}
