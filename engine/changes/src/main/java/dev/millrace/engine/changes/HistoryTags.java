package dev.millrace.engine.changes;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import java.util.List;
import java.util.stream.Stream;

/**
 * Ties change stream entry IDs to a replication history, because after a failover the same offset
 * can hold a different change. An ID has the form {@code offset-tag}. The tag holds 39 bits of the
 * replication ID under which the change was written. Tags are multiples of 4, because some clients
 * paginate by adding 1 to an ID or subtracting 1.
 *
 * <p>Immutable.
 */
final class HistoryTags {
  private static final long FIRST = 1L << 41;
  private static final int DIGITS = 10;

  /**
   * An ID whose sequence part is below this limit names only an offset. Larger values are checked
   * as history tags.
   */
  private static final long UNTAGGED_MAX = 1000;

  private final ReplicationHistory history;

  /**
   * The tag of each replication ID: the current ID first, then the earlier ones in the history's
   * order.
   */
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

  /**
   * Compares an ID's sequence part with that of the real entry at the same offset. Negative if the
   * ID sorts before the entry, 0 if equal, positive if after.
   */
  static long distanceFromTag(long sequence) {
    return isTagged(sequence) ? ((sequence + 1) & 3) - 1 : sequence == 0 ? 0 : 1;
  }

  ReplicationHistory history() {
    return history;
  }

  /** The history tag (the ID's sequence part) of the change at an offset. */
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

  /**
   * Returns the ID just before an offset. Reading after that ID yields the changes from the offset
   * on, without a snapshot.
   */
  ChangeId before(long offset) {
    // Use the untagged ID 1-0 at the very start. No change begins at offset 0 or 1, and a tag could
    // become invalid because a replication ID without writes is forgotten.
    return offset <= 2 ? new ChangeId(1, 0) : new ChangeId(offset - 1, tagAt(offset - 1));
  }

  /**
   * The ID of a snapshot's end marker. It always has a history tag, because two histories can have
   * different data even at offset 0.
   */
  ChangeId endOfSnapshot(long offset) {
    long last = before(offset).offset();
    return new ChangeId(last, tagAt(last));
  }

  /**
   * Whether an entry ID may belong to this replication history. Always true for an ID without a
   * history tag.
   */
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
