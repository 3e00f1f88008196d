package dev.millrace.backlog;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The divergence point of two servers: the offset up to which their replication streams are
 * identical (law L5).
 *
 * <p>Suppose that a replication ID is valid up to offset 100 on one server, and up to offset 80 on
 * the other. Their first 80 bytes are then identical, because only one master ever writes under an
 * ID. If the servers share several IDs, the ID that proves the longest match gives the divergence
 * point.
 *
 * <p>An ID under which nothing was written is valid up to the same offset as the ID before it.
 *
 * @param id a replication ID that is valid on both servers up to the offset
 * @param offset where the streams diverge, or where the shorter one ends
 */
public record DivergencePoint(ReplicationId id, long offset) {
  /**
   * Finds the divergence point of two streams.
   *
   * @param end end offset of the local stream
   * @param theirEnd end offset of the other stream
   * @return null if they share no ID, or no bytes under a shared ID
   */
  public static @Nullable DivergencePoint of(
      ReplicationHistory ours, long end, ReplicationHistory theirs, long theirEnd) {
    List<ReplicationId> known = new ArrayList<>(theirs.earlier().size() + 1);
    known.add(theirs.id());
    theirs.earlier().forEach(one -> known.add(one.id()));
    DivergencePoint furthest = null;
    for (ReplicationId id : known) {
      long ourLimit = Math.min(end, ours.validUpTo(id));
      long theirLimit = Math.min(theirEnd, theirs.validUpTo(id));
      long shared = Math.min(ourLimit, theirLimit);
      if (shared > 0 && (furthest == null || shared > furthest.offset)) {
        furthest = new DivergencePoint(id, shared);
      }
    }
    return furthest;
  }
}
