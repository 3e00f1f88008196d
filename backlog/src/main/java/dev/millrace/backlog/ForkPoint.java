package dev.millrace.backlog;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The divergence point of two servers: the offset up to which their replication streams are
 * identical (law L5).
 *
 * <p>Only one server ever writes under a replication ID. So if one server has an ID's stream up to
 * offset 100 and the other up to offset 80, their first 80 bytes are identical. This comparison is
 * made for every ID that both servers know, and the highest result is the divergence point. An ID
 * under which nothing was written ends at the same offset as the ID before it.
 *
 * @param id a replication ID that is valid on both servers up to the offset
 * @param offset where the streams diverge, or where the shorter one ends
 */
public record ForkPoint(ReplicationId id, long offset) {
  /**
   * Finds the divergence point of two streams.
   *
   * @param end end offset of the local stream
   * @param theirEnd end offset of the other stream
   * @return null if they share no ID, or no bytes under a shared ID
   */
  public static @Nullable ForkPoint of(
      ReplicationHistory ours, long end, ReplicationHistory theirs, long theirEnd) {
    List<ReplicationId> known = new ArrayList<>(theirs.earlier().size() + 1);
    known.add(theirs.id());
    theirs.earlier().forEach(one -> known.add(one.id()));
    ForkPoint furthest = null;
    for (ReplicationId id : known) {
      long here = Math.min(end, ours.validUpTo(id));
      long there = Math.min(theirEnd, theirs.validUpTo(id));
      long shared = Math.min(here, there);
      if (shared > 0 && (furthest == null || shared > furthest.offset)) {
        furthest = new ForkPoint(id, shared);
      }
    }
    return furthest;
  }
}
