package dev.millrace.engine.changes;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import java.util.List;
import java.util.stream.Stream;

/**
 * Creates and checks the tags in change stream entry IDs, which have the form {@code offset-tag}.
 * This "history tag" holds 39 bits of the replication ID under which the change was written. The
 * offset alone would be ambiguous: after a failover, the same offset can hold a different change.
 *
 * <p>Some clients paginate by sending {@code tag + 1} or {@code tag - 1}. Tags are multiples of 4,
 * so rounding recovers the original tag.
 *
 * <p>Immutable.
 */
final class HistoryTags {
  private static final long FIRST = 1L << 41;
  private static final int DIGITS = 10;

  /**
   * An entry ID has the form {@code offset-tag}, where the tag identifies a replication ID. A value
   * below this limit, like the 0 in {@code 5000-0}, means "no tag". Such an entry ID is not checked
   * against the replication history.
   */
  private static final long UNTAGGED_MAX = 1000;

  private final ReplicationHistory history;

  /**
   * One element per known replication ID. The current ID comes first, then the earlier IDs in the
   * order of {@link #history}.
   */
  private final List<Epoch> epochs;

  private record Epoch(ReplicationId id, long tag, long validUpTo) {
    Epoch(ReplicationId id, long validUpTo) {
      this(id, tagOf(id), validUpTo);
    }
  }

  HistoryTags(ReplicationHistory history) {
    this.history = history;
    epochs =
        Stream.concat(
                Stream.of(new Epoch(history.id(), Long.MAX_VALUE)),
                history.earlier().stream().map(each -> new Epoch(each.id(), each.validUpTo())))
            .toList();
  }

  private static long tagOf(ReplicationId id) {
    return FIRST | Long.parseLong(id.toString(), 0, DIGITS, 16) >>> 1 << 2;
  }

  private static boolean isTagged(long sequence) {
    return sequence >= FIRST - 1 && sequence < 2 * FIRST - 1;
  }

  /**
   * An entry's ID has the form {@code offset-tag}, but a paginating client may send {@code tag + 1}
   * or {@code tag - 1}. This method detects that adjustment.
   *
   * @param sequence the part of the client's ID after the hyphen
   * @return -1 if the client's ID sorts before the entry, 0 if it names the entry, and 1 or more if
   *     it sorts after the entry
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
    ReplicationId writer = history.writerAt(offset);
    int at = 0;
    while (!epochs.get(at).id().equals(writer)) {
      at++;
    }
    return epochs.get(at).tag();
  }

  /**
   * Returns the entry ID just before an offset. XREAD with that ID returns the changes from the
   * offset on. The result is never ID 0, which would make XREAD start with a snapshot of the
   * dataset.
   */
  ChangeId before(long offset) {
    // At the start of the replication stream, return 1-0. No change begins at offset 0 or 1, so the
    // consumer misses nothing. The second number normally identifies the replication ID. Here it is
    // 0, because the server forgets a replication ID without writes, and would then reject the
    // entry ID.
    return offset <= 2 ? new ChangeId(1, 0) : new ChangeId(offset - 1, tagAt(offset - 1));
  }

  /**
   * Returns the ID of the entry that marks the end of a snapshot.
   *
   * <p>This entry ID always identifies the replication ID, which {@link #before} omits at offset 0.
   * Even at offset 0, the snapshots of two unrelated servers can hold different data.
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

  /**
   * Throws if an entry ID does not belong to this server's replication history. The error tells the
   * consumer which ID to resume from.
   */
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
