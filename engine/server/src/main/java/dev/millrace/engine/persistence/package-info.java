/**
 * The AOF and the snapshots of a running server. The entry point is {@code Storage}.
 *
 * <ul>
 *   <li>{@code StreamStore} owns the replication stream, its backlog and its journal. {@code
 *       DatasetPosition} holds the dataset's offset and history in that stream.
 *   <li>{@code Snapshots} scans the dataset incrementally, without fork, for AOF base snapshots
 *       ({@code Bases}), RDB files ({@code RdbSaves}) and digests. Before a base snapshot starts,
 *       the segment is rolled and the AOF is pinned against deletion (law L4).
 *   <li>{@code LogKeeper} owns the {@code LogState} of the AOF, and documents crash recovery for
 *       each step of an AOF replacement. All requests for a base or a new AOF go through {@code
 *       BaseRequests}; {@code LogMaker} does the I/O.
 * </ul>
 */
@NullMarked
package dev.millrace.engine.persistence;

import org.jspecify.annotations.NullMarked;
