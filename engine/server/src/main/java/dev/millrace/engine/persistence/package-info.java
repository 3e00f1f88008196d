/**
 * The AOF and the snapshots of a running server. Begin with {@code Storage}, the entry.
 *
 * <ul>
 *   <li>{@code StreamStore} owns the replication stream, its backlog and its journal. {@code
 *       DatasetPosition} says where in that stream, and in which history, the dataset stands.
 *   <li>{@code Snapshots} walks the dataset in slices, without fork, for bases ({@code Bases}), RDB
 *       files ({@code RdbSaves}) and digests. A base is taken by ending the segment, pinning the
 *       AOF and only then cutting the snapshot (L4).
 *   <li>{@code LogKeeper} replaces one AOF by another: when {@code appendonly} is turned on, a
 *       first replica arrives, a full sync completes, the server rolls back, or the dataset no
 *       longer matches the AOF. Its comment says what a start finds after a crash at each step.
 * </ul>
 */
@NullMarked
package dev.millrace.engine.persistence;

import org.jspecify.annotations.NullMarked;
