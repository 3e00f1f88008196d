package dev.millrace.engine.changes;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import java.util.List;
import java.util.stream.Stream;

/**
 * Ties the entry IDs of the change stream to a replication history. An offset alone cannot identify
 * a change, because after a failover the same offset can hold a different change. So an ID has the
 * form {@code offset-tag}. This "history tag" holds 39 bits of the replication ID under which the
 * change was written.
 *
 * <p>Some clients paginate by adding 1 to an ID or subtracting 1. Tags are multiples of 4, so that
 * the original tag can still be recovered from such an ID.
 *
 * <p>Immutable.
 */
final class HistoryTags {
  private static final long FIRST = 1L << 41;
  private static final int DIGITS = 10;

  /**
   * If the second number of an entry ID is below this limit, as in {@code 5000-0}, it does not
   * stand for a replication ID. Such an entry ID gives only an offset, and is not checked against
   * the replication history.
   */
  private static final long UNTAGGED_MAX = 1000;

  private final ReplicationHistory history;

  /**
   * The tag of each known replication ID, with the offset up to which that ID is valid. The current
   * ID comes first, and the earlier IDs follow in the order of {@link #history}.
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
   * Compares an ID sent by a client with the real ID of the entry at the same offset. Returns -1 if
   * the client's ID sorts before the entry, 0 if it identifies the entry, and 1 or more if it sorts
   * after. The IDs differ, for example, when a client adds 1 to an ID to get the next page.
   *
   * @param sequence the second number of the client's ID
   */
  static long distanceFromTag(long sequence) {
    return isTagged(sequence) ? ((sequence + 1) & 3) - 1 : sequence == 0 ? 0 : 1;
  }

  ReplicationHistory history() {
    return history;
  }

  /**
   * Returns the tag for the change at an offset, which becomes the second half of its entry ID. The
   * tag comes from the replication ID under which that offset was written.
   */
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
   * Returns the entry ID to pass to XREAD to get the changes from this offset on. Unlike ID 0, this
   * ID never makes the consumer read the initial snapshot.
   */
  ChangeId before(long offset) {
    // At the very start of the stream, use the ID 1-0. Reading after it skips nothing, because no
    // change begins at offset 0 or 1. Do not tag this ID with the replication ID. The server
    // forgets a replication ID that had no writes, and would then reject the tagged ID.
    return offset <= 2 ? new ChangeId(1, 0) : new ChangeId(offset - 1, tagAt(offset - 1));
  }

  /**
   * Returns the ID of the entry that marks the end of a snapshot. Unlike {@link #before}, this
   * method tags the ID with the replication ID even at offset 0. The tag is needed because two
   * unrelated replication histories can start with different data.
   */
  ChangeId endOfSnapshot(long offset) {
    long last = before(offset).offset();
    return new ChangeId(last, tagAt(last));
  }

  /**
   * Whether an entry ID may belong to this replication history. An ID that is not tagged with a
   * replication ID cannot be checked, and is always accepted.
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
