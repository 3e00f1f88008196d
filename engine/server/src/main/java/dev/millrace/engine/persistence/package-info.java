/**
 * The AOF and the snapshots of a running server. The entry point is {@code Storage}.
 *
 * <ul>
 *   <li>{@code StreamStore} owns the replication stream, its backlog and its journal. {@code
 *       DatasetPosition} holds the dataset's offset and history in that stream.
 *   <li>{@code Snapshots} walks the dataset in slices, without fork, for bases ({@code Bases}), RDB
 *       files ({@code RdbSaves}) and digests. A base rolls the segment, pins the AOF, and only then
 *       starts the snapshot (L4).
 *   <li>{@code LogKeeper} owns the {@code LogState} of the AOF, and documents crash recovery for
 *       each step of a replacement. All requests for a base or a new AOF go through {@code
 *       BaseRequests}; {@code LogMaker} does the I/O.
 * </ul>
 */
@NullMarked
package dev.millrace.engine.persistence;

import org.jspecify.annotations.NullMarked;
