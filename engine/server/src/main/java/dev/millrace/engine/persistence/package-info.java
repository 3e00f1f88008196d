/**
 * The AOF and the snapshots of a running server. Begin with {@code Storage}, the entry.
 *
 * <ul>
 *   <li>{@code StreamStore} owns the replication stream, its backlog and its journal. {@code
 *       DatasetPosition} says where in that stream, and in which history, the dataset stands.
 *   <li>{@code Snapshots} walks the dataset in slices, without fork, for bases ({@code Bases}), RDB
 *       files ({@code RdbSaves}) and digests. A base is taken by ending the segment, pinning the
 *       AOF and only then cutting the snapshot (L4).
 *   <li>{@code LogKeeper} owns the {@code LogState} of the AOF, and its comment says what a start
 *       finds after a crash at each step of a replacement. Whatever wants a base or another AOF
 *       asks {@code BaseRequests}; {@code LogMaker} does the I/O.
 * </ul>
 */
@NullMarked
package dev.millrace.engine.persistence;

import org.jspecify.annotations.NullMarked;
